// The check copies this folder, and builds it as a module outside the checkout.
module example.org/user

go 1.27.0
