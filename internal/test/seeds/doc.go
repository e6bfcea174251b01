// Package seeds runs the property-testing library rapid with a fixed seed, so that tests are reproducible. CONSILIUM_SEED names another
// seed, and with CONSILIUM_SEEDS=new rapid draws one.
package seeds
