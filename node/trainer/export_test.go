package trainer

// SecretsOf serves the tests outside this package, which import packages that import it.
var SecretsOf = secretsOf
