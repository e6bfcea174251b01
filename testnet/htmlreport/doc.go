// Package htmlreport renders the report of a testnet as one self-contained HTML page, for readers who assess risks and are no
// specialists: a verdict, who was missing in which round, what each fault led to, and the checks. [Run] describes a run of one
// study, and [Series] several studies in a standing federation.
package htmlreport
