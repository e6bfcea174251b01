package page

import (
	"html/template"
	"regexp"
	"strings"

	"consilium/node/study"
)

// contact is a person to call. Tel and Mail are set only for text that matches a strict pattern, because another hospital wrote it and
// templates do not escape a template.URL.
type contact struct {
	Name, Phone, Email string
	Tel, Mail          template.URL
	None               string // why nobody can be called
}

var (
	phoneNumber = regexp.MustCompile(`^\+?[0-9][0-9 ]{3,30}$`)
	mailAddress = regexp.MustCompile(`^[\pL\pN._+-]+@[\pL\pN-]+(\.[\pL\pN-]+)+$`)
)

func newContact(name, phone, email string) contact {
	c := contact{Name: name, Phone: phone, Email: email}
	if phoneNumber.MatchString(phone) {
		c.Tel = template.URL("tel:" + strings.ReplaceAll(phone, " ", ""))
	}
	if mailAddress.MatchString(email) {
		c.Mail = template.URL("mailto:" + email)
	}
	return c
}

// contactOf returns the person who answers questions about a study, at the hospital that proposes it.
func contactOf(s *study.Study, person, hospital string) contact {
	if s.Contact == nil || s.Contact.Name == "" {
		if person == "" {
			return contact{Name: hospital, None: "The study names nobody who answers questions."}
		}
		return contact{Name: person + ", " + hospital, None: "The study gives no number or address for questions."}
	}
	return newContact(s.Contact.Name+", "+hospital, s.Contact.Phone, s.Contact.Email)
}

// technicalContact reads "IT on duty, +49 351 555 0100", and links numbers and addresses in it.
func technicalContact(text string) *contact {
	var name []string
	c := contact{}
	for part := range strings.SplitSeq(text, ",") {
		part = strings.TrimSpace(part)
		switch found := newContact("", part, part); {
		case found.Tel != "":
			c.Phone = part
			c.Tel = found.Tel
		case found.Mail != "":
			c.Email = part
			c.Mail = found.Mail
		default:
			name = append(name, part)
		}
	}
	c.Name = strings.Join(name, ", ")
	return &c
}

// Short returns the person without department and hospital, or "" if there is no number or address at which to reach them.
func (c contact) Short() string {
	if c.Tel == "" && c.Mail == "" {
		return ""
	}
	name, _, _ := strings.Cut(c.Name, ",")
	return name
}
