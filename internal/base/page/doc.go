// Package page holds the layout and the style sheet that all HTML pages share.
package page
