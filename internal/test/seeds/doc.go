// Package seeds fixes the seed of the property-testing library rapid, so that tests are reproducible. A test package that uses rapid
// imports it for that side effect. With CONSILIUM_SEEDS=new rapid draws fresh cases.
package seeds
