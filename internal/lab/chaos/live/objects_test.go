package live

import (
	"fmt"
	"strings"
	"testing"

	"zeph/pkg/client"
	"zeph/pkg/placement"
	"zeph/zephtest"
)

func TestChooseObjects(t *testing.T) {
	limit := limits{objects: 4, bytes: 100, prefix: 10}
	for want, sizes := range map[string][][]uint64{
		"[90 5 5] false":     {{90, 5}, {5}},
		"[1 7 2 3] true":     {{1, 2, 3, 4}, {7}},
		"[10 20 10] true":    {{500, 20, 60}},
		"[50 25 10 10] true": {{50, 25, 25, 25}},
		"[] false":           {{}},
	} {
		lists := make([][]*object, len(sizes))
		for i := range sizes {
			for _, size := range sizes[i] {
				lists[i] = append(lists[i], &object{size: size})
			}
		}
		chosen, isSample := chooseObjects(lists, limit)
		var read []uint64
		for _, o := range chosen {
			read = append(read, o.size)
		}
		if got := fmt.Sprint(read, isSample); got != want {
			t.Errorf("%v: got %s, want %s", sizes, got, want)
		}
	}
}

// The user's own writes and removals are not mistaken for loss, and loss is not mistaken for them.
func TestCheckObjects(t *testing.T) {
	z := zephtest.Start(t, 1, 3)
	c, s := attach(t, z)
	ctx := t.Context()
	demo, err := c.admin.Pool(ctx, "demo")
	must(t, err)
	inner, err := demo.Namespace("inner")
	must(t, err)
	put := func(pool client.Pool, name, data string) {
		_, err := pool.Put(ctx, name, strings.NewReader(data), client.PutOptions{})
		must(t, err)
	}
	for _, name := range []string{"kept", "written", "removed"} {
		put(demo, name, "before")
	}
	put(inner, "kept", "before")
	must(t, inner.SetOmap(ctx, "kept", map[string][]byte{"key": []byte("value")}))
	c.baseline, err = readBaseline(ctx, c.admin, s.m, defaultLimits)
	must(t, err)
	put(demo, "written", "after")
	must(t, demo.Remove(ctx, "removed"))
	result, err := c.CheckObjects(ctx)
	must(t, err)
	if result.Same != 2 || result.Changed != 1 || result.Wrong != 0 || result.Sample != "" {
		t.Errorf("%+v", result)
	}
	if result.Missing != 1 || fmt.Sprint(result.MissingNames) != "[demo/removed]" {
		t.Errorf("%+v", result)
	}

	// The cluster loses nothing, so falsify the baseline instead.
	pool, _ := s.m.PoolNamed("demo")
	for want, falsify := range map[string]func(*object){
		"its content differs": func(o *object) { o.digest[0]++ },
		"it went back":        func(o *object) { o.version.Seq++ },
		"it is missing": func(o *object) {
			o.name = "never written"
			o.pg = placement.Object{Name: o.name, Namespace: o.namespace}.PG(&pool)
			c.baseline.heads[o.pg], err = headOf(ctx, c.admin, o.pg)
			must(t, err)
		},
	} {
		c.baseline, err = readBaseline(ctx, c.admin, s.m, limits{objects: 1, bytes: 4, prefix: 4})
		must(t, err)
		falsify(c.baseline.objects[0])
		result, err := c.CheckObjects(ctx)
		must(t, err)
		if result.Wrong != 1 || !strings.Contains(result.Problems[0], want) || result.Sample == "" {
			t.Errorf("want %q, got %+v", want, result)
		}
	}
}
