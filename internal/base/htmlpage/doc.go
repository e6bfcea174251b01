// Package htmlpage holds the layout, the style sheet and the drawing of the network that all HTML pages share.
package htmlpage
