package page

import "consilium/internal/base/page"

// Style is the style sheet that the page serves as /style.css. The testnet's live view uses it, too.
var Style = page.Style
