package page

import "consilium/internal/base/page"

// Style is the style sheet of all hospitals' pages.
var Style = page.Style
