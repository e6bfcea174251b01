// Package seeds makes randomised tests say the same thing twice. A test package that uses rapid imports it for that;
// CONSILIUM_SEEDS=new draws other cases.
package seeds
