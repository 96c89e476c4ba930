package measure

import (
	"strconv"
	"time"
)

// Detection describes how well the monitors told dead OSDs from live ones. It leaves out graceful shutdowns, which need
// no detection.
type Detection struct {
	// LiveMarkedDown counts how often an OSD was marked down while its process was running, even if it was stalled or
	// partitioned.
	LiveMarkedDown int `json:"live_marked_down"`
	Crashes        int `json:"crashes"` // of OSDs that were up in the map
	// Undetected counts the Crashes after which the OSD restarted, or the run ended, before it was marked down.
	Undetected int `json:"undetected,omitempty"`
	// Delay is how long the map still showed the crashed processes as up, summed over all Crashes.
	Delay time.Duration `json:"delay"`
}

// The names of the columns of a Detection.
const (
	LiveMarkedDownColumn = "live_marked_down"
	DetectionColumn      = "detection_seconds"
)

// AddCrash records a crash that was detected after a delay, or had not been by then.
func (d *Detection) AddCrash(delay time.Duration, isDetected bool) {
	d.Crashes++
	d.Delay += delay
	if !isDetected {
		d.Undetected++
	}
}

// Columns returns the cells for results.csv, which are empty if d is nil.
func (d *Detection) Columns() []Column {
	live, delay := Column{Name: LiveMarkedDownColumn}, Column{Name: DetectionColumn}
	if d != nil {
		live.Value = strconv.Itoa(d.LiveMarkedDown)
	}
	if d != nil && d.Crashes > 0 {
		delay.Value = decimal(d.Delay/time.Duration(d.Crashes), time.Second)
		delay.AtLeast = d.Undetected > 0
	}
	return []Column{live, delay}
}
