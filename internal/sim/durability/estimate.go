package durability

import (
	"context"
	"math"
)

// Estimate is a value with its 95 % confidence interval. If Value is 0 and High is not, no sample had a loss. If all
// three are 0, the model rules a loss out.
type Estimate struct{ Value, Low, High float64 }

func exactly(x float64) Estimate { return Estimate{x, x, x} }

// through applies an increasing function to an estimate.
func (e Estimate) through(f func(float64) float64) Estimate {
	return Estimate{f(e.Value), f(e.Low), f(e.High)}
}

const (
	z95          = 1.96
	narrowest    = 0.01 // relative half-width; the model's assumptions are worse than that anyway
	common       = 0.3  // from this probability on, plain Monte Carlo is as good as planting
	batch        = 200  // samples between two looks at the interval
	leastSamples = 2000 // so that the variance is known well enough
)

// tally holds the scores of one stratum, or of plain Monte Carlo.
type tally struct {
	scale                 float64 // the estimate is scale times the mean score
	sample                func() (float64, Cause)
	n, sum, squares, best float64
	byCause               [causes]float64
	work                  int
}

// run adds a batch of samples. It stops early once they have taken the given work.
func (t *tally) run(h *history, work int) {
	start := h.work
	for i := 0; i < batch && h.work-start < work; i++ {
		score, cause := t.sample()
		t.n, t.sum, t.squares, t.best = t.n+1, t.sum+score, t.squares+score*score, max(t.best, score)
		t.byCause[cause] += score
	}
	t.work += h.work - start
}

// variance returns the variance of the tally's estimate. Like the Agresti-Coull interval, it imagines two more samples
// at either extreme, so that a run of equal scores does not look like certainty.
func (t *tally) variance() float64 {
	mean, best := t.sum/t.n, t.best
	if best == 0 {
		best = 1
	}
	spread := max(0, t.squares-t.sum*mean) + 2*mean*mean + 2*(best-mean)*(best-mean)
	return t.scale * t.scale * spread / (t.n * t.n)
}

// method selects the estimator. Only tests override the automatic choice.
type method int

const (
	automatic method = iota
	alwaysPlanted
	alwaysPlain
)

// tallies returns what to sample for a question: its strata, or plain Monte Carlo.
func (q *question) tallies(m method, budget int) (all []*tally) {
	p, bound := &patterns{question: q}, 0.0
	for _, s := range q.strata() {
		all = append(all, &tally{scale: s.groups.total(), sample: func() (float64, Cause) { return q.planted(s, p), s.cause() }})
		bound += s.groups.total()
	}
	plain := tally{scale: 1, sample: func() (float64, Cause) {
		if lost, cause := q.plain(); lost {
			return 1, cause
		}
		return 0, 0
	}}
	if m == automatic && bound >= common {
		pilot := plain // its samples are dropped, because they decide whether they would be used
		pilot.run(q.history, budget/10)
		if pilot.sum >= common*pilot.n {
			m = alwaysPlain
		}
	}
	if m == alwaysPlain {
		return []*tally{&plain}
	}
	return all
}

// answer samples until the interval is within the relative precision or the work budget is spent. It returns the
// probability, and each cause's part of it.
func (q *question) answer(ctx context.Context, o *Options, budget int) (Estimate, [causes]float64, error) {
	tallies := q.tallies(o.method, budget)
	q.work = 0
	for _, t := range tallies {
		t.run(q.history, budget/4/len(tallies))
	}
	for {
		var byCause [causes]float64
		var next *tally
		value, variance, samples, bound := 0.0, 0.0, 0.0, 0.0
		for _, t := range tallies {
			value, variance, samples, bound = value+t.scale*t.sum/t.n, variance+t.variance(), samples+t.n, bound+t.scale
			for cause, sum := range t.byCause {
				byCause[cause] += t.scale * sum / t.n
			}
			// Doubling a tally's work halves its variance.
			if next == nil || t.variance()/float64(t.work) > next.variance()/float64(next.work) {
				next = t
			}
		}
		margin := z95 * math.Sqrt(variance)
		isPrecise := margin <= o.Precision*value && (samples >= leastSamples || q.work > budget/16)
		if err := ctx.Err(); err != nil || next == nil || isPrecise || q.work > budget {
			margin = max(margin, narrowest*min(value, 1-value))
			e := Estimate{value, value - margin, min(value+margin, bound*(1+narrowest))}
			return e.through(func(p float64) float64 { return min(max(p, 0), 1) }), byCause, err
		}
		next.run(q.history, budget/20)
	}
}
