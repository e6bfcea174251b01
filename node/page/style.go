package page

import "consilium/internal/base/htmlpage"

// Style is the style sheet that the page serves as /style.css. The testnet's live view uses it, too.
var Style = htmlpage.Style
