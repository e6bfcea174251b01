package live

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/htmlpage"
	"consilium/internal/base/words"
	"consilium/protocol"
	"consilium/testnet/standing"
)

// roundView is the table of a round: who has posted what.
type roundView struct {
	Title, Of, Gives     string
	Number               uint64 // in the protocol
	Earlier, Later, Live string // links to other rounds; empty where there is none
	Columns              []columnView
	Rows                 []rowView
	Agreed, Outcome      string
}

type columnView struct {
	Head, Means, Phase string
	IsMain, IsNext     bool // IsNext: the nodes wait for a step before it
	Count              int
	Needed             int  // 0 where the page does not say
	IsPlanned          bool // with fewer than Needed the round is repeated, and the study does not pause
}

type rowView struct {
	Key, Name, State, Href string
	Condition              htmlpage.Condition
	Selected, CanHeal      bool
	InSet, LeftOut         bool // both false until the set is agreed
	Cells                  []cell
}

type cell struct {
	Phase, Says, Size string
	Href              string // of its largest post; empty without posts
	IsMain, Done      bool
	Selected          bool
}

// postView shows one post.
type postView struct {
	Title, Means    string
	From, To, Topic string
	Size, Head      string
	Siblings        []choice // the same hospital's posts in that column, if there are several
	Follow          string   // the link that releases a selected post
}

// maxSiblings limits the links to other posts of a cell.
const maxSiblings = 16

// shownRound returns the round that a viewer has picked while it is remembered, and otherwise the latest.
func (s *state) shownRound(chosen selection) *round {
	if number, err := strconv.ParseUint(chosen.round, 10, 64); err == nil {
		if r := s.roundAt(number); r != nil && r.title != "" {
			return r
		}
	}
	return s.latest()
}

// shownPost returns the post that a viewer has picked while it is remembered. Otherwise it returns a hospital's latest update up to
// a round, or nil.
func (s *state) shownPost(chosen selection, upTo *round, h *hospital) *post {
	id, _ := strconv.Atoi(chosen.post) // no post has the number 0
	var update *post
	for _, r := range slices.Backward(s.rounds) {
		var updates []*post
		for from, posts := range r.posts {
			for _, p := range posts {
				if p.id == id {
					return p
				}
				if from == h.party && p.isUpdate() {
					updates = append(updates, p)
				}
			}
		}
		if update == nil && updates != nil && r.number <= upTo.number {
			update = largest(updates)
		}
		if update != nil && id == 0 {
			break
		}
	}
	return update
}

func largest(posts []*post) *post {
	return slices.MaxFunc(posts, func(a, b *post) int { return cmp.Compare(a.Size, b.Size) })
}

func (s *state) roundView(r *round, chosen selection, selected *hospital, shown *post, c controls) *roundView {
	v := &roundView{Title: r.title, Gives: r.gives, Number: r.number, Agreed: "not yet"}
	if t := s.overview.training; t != nil && r.trains > 0 {
		v.Of = "of " + words.Thousands(t.Rounds)
	}

	link := func(number uint64) string {
		if other := s.roundAt(number); other == nil || other.title == "" {
			return ""
		}
		return selection{hospital: chosen.hospital, round: strconv.FormatUint(number, 10)}.href()
	}
	v.Earlier = link(r.number - 1)
	v.Later = link(r.number + 1)
	if chosen.round != "" {
		v.Live = selection{hospital: chosen.hospital}.href()
	}

	for _, h := range s.hospitals {
		row := s.rowView(r, h, chosen, shown)
		row.Selected = h == selected
		if aim, isAimed := c.aims[h.key]; isAimed && r == s.latest() {
			row.State, row.Condition = aim.Kind+" armed", htmlpage.Impaired
		}
		v.Rows = append(v.Rows, row)
	}
	for i, column := range columns[r.method()] {
		head := columnView{Head: column.head, Means: column.means, Phase: column.phase.String(), IsMain: column.isMain}
		head.IsNext = c.pace == standing.Stepwise && c.waiting && c.next == standing.Gate{Round: r.number, Phase: column.phase}
		for _, row := range v.Rows {
			if row.Cells[i].Done {
				head.Count++
			}
		}
		if column.phase == protocol.Open {
			head.Needed = r.Openings
		} else if column.isMain {
			head.Needed, head.IsPlanned = r.Updates, r.IsNoisy
		}
		v.Columns = append(v.Columns, head)
	}

	switch missing := s.everybody().Minus(r.agreed); {
	case r.lacksSum():
		v.Agreed = "none"
		v.Outcome = "The round " + r.describeFailure()
	case r.agreed.Len() == 0:
	case missing.Len() == 0:
		v.Agreed = fmt.Sprintf("all %d hospitals", len(s.hospitals))
	// The shorter wording is chosen: "all but" takes about as much room as two names.
	case r.agreed.Len() <= missing.Len()+2:
		v.Agreed = s.names(r.agreed)
	default:
		v.Agreed = "all but " + s.names(missing)
	}
	return v
}

func (s *state) rowView(r *round, h *hospital, chosen selection, shown *post) rowView {
	row := rowView{
		Key: h.key, Name: h.name, State: s.activity(h), Href: chosen.withHospital(h), Condition: h.condition(),
		CanHeal: h.state != standing.Running, InSet: r.agreed.Has(h.party), LeftOut: r.agreed.Len() > 0 && !r.agreed.Has(h.party),
	}
	if r != s.latest() { // its present state says nothing of an earlier round
		row.State, row.Condition, row.CanHeal = "", htmlpage.Online, false
		if r.struck.Has(h.party) {
			row.State, row.Condition = "dropped out", htmlpage.Offline
		} else if row.LeftOut {
			row.State, row.Condition = "not in the sum", htmlpage.Impaired
		}
	}

	for _, column := range columns[r.method()] {
		posts := r.postsIn(h.party, column.phase)
		c := cell{Phase: column.phase.String(), IsMain: column.isMain, Done: len(posts) > 0, Says: "not posted"}
		if c.Done {
			size := 0
			for _, p := range posts {
				size += p.Size + p.attachedSize()
			}
			c.Size = formatSize(size)
			c.Selected = slices.Contains(posts, shown)
			c.Says = words.Count(len(posts), "post") + ", " + c.Size
			c.Href = selection{h.key, chosen.round, strconv.Itoa(largest(posts).id)}.href()
		}
		if column.phase == protocol.Combine { // most rounds end without a post, since the next round's description confirms the sum
			c.Done = r.holders.Has(h.party) && !r.lacksSum()
			c.Says = map[bool]string{true: "yes", false: "no"}[c.Done]
		}
		c.Says = fmt.Sprintf("%s, %s: %s", h.name, lowerFirst(column.head), c.Says)
		row.Cells = append(row.Cells, c)
	}
	return row
}

// formatSize keeps a decimal for the few kilobytes that most posts have.
func formatSize(bytes int) string {
	switch {
	case bytes < 1000:
		return fmt.Sprintf("%d B", bytes)
	case bytes < 10_000:
		return fmt.Sprintf("%.1f kB", float64(bytes)/1000)
	}
	return words.Bytes(int64(bytes))
}

func (s *state) postView(p *post, chosen selection) *postView {
	if p == nil {
		return nil
	}

	v := &postView{From: s.hospitals[p.from-1].name, To: "everybody", Topic: p.Topic, Size: words.Thousands(p.Size) + " bytes"}
	if attached := p.attachedSize(); attached > 0 {
		v.Size += ", and " + formatSize(attached) + " that peers fetch"
	}
	if p.To > 0 {
		v.To = s.names(protocol.NewSet(p.To))
	}
	for _, column := range columns[p.round.method()] {
		if column.phase == p.column() {
			v.Title = fmt.Sprintf("%s, %s", column.head, p.round.name())
			v.Means = column.means
		}
	}

	var groups []string
	for group := range slices.Chunk(p.Head, 4) {
		groups = append(groups, hex.EncodeToString(group))
	}
	v.Head = strings.Join(groups, " ")

	if chosen.post == strconv.Itoa(p.id) {
		v.Follow = selection{hospital: chosen.hospital, round: chosen.round}.href()
	}
	if siblings := p.round.postsIn(p.from, p.column()); len(siblings) > 1 {
		for i, other := range siblings[:min(len(siblings), maxSiblings)] {
			chosen.post = strconv.Itoa(other.id)
			v.Siblings = append(v.Siblings, choice{Value: chosen.href(), Label: strconv.Itoa(i + 1), Help: other.Slot.String(), Chosen: other == p})
		}
	}
	return v
}
