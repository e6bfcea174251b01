package availability

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// maxDuration bounds what users may write, so that it cannot overflow in a run.
const maxDuration = 10 * 365 * 24 * time.Hour

// ParseDuration reads a duration as Go writes it, such as 90s or 1h30m, or a number of days, such as 2d. It must not be negative.
func ParseDuration(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if number, inDays := strings.CutSuffix(text, "d"); inDays {
		d, err = time.ParseDuration(number + "h")
		if d > maxDuration/24 || strings.ContainsAny(number, "hms") {
			err = errors.ErrUnsupported
		}
		d *= 24
	}

	if err != nil || d < 0 || d > maxDuration {
		return 0, fmt.Errorf("%q is not a duration between 0s and ten years: write it as 90s, 20m, 4h or 2d", text)
	}
	return d, nil
}

// ParseRate reads the share of the time that a hospital is offline, as a fraction or as a percentage.
func ParseRate(text string) (float64, error) {
	number, percent := strings.CutSuffix(strings.TrimSpace(text), "%")
	if percent {
		number = strings.TrimSpace(number) + "e-2" // unlike a division, this gives the float that is nearest to the decimal
	}

	rate, err := strconv.ParseFloat(number, 64)
	if err != nil || !(rate >= 0 && rate < 1) {
		return 0, fmt.Errorf("%q is not a fraction of at least 0 and less than 1: write 0.2 for a fifth of the time", text)
	}
	return rate + 0, nil // adding 0 turns −0 into 0
}
