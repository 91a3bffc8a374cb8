// Package paymentcmd implements the commands that report external outcomes: payment and fact.
package paymentcmd
