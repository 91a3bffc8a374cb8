// Package storetest provides a store on the configured test engine, with a manual clock, fault injection and builders
// for common commands. Fixtures that only one package needs, such as executors, relays and servers, belong in that
// package's tests.
//
// Only tests import this package.
package storetest
