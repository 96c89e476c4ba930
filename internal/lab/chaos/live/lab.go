package live

import (
	"path/filepath"
	"slices"

	"zeph/internal/lab"
	"zeph/internal/lab/deployment"
)

// findLab returns the lab that runs the cluster's OSDs, or nil. An error means that the lab is not fit for a run.
func findLab(ms members, clusterFile string) (*deployment.Lab, error) {
	labs, _ := lab.RunningLabs() // a lab that is missing from the list cannot be chosen, which is safe
	if l, err := lab.Open(filepath.Dir(clusterFile)); err == nil && clusterFile != "" {
		labs = append(labs, l)
	}
	for _, l := range labs {
		daemons, err := l.List()
		if err != nil {
			continue
		}
		found := &deployment.Lab{Dir: l.Dir(), Stores: map[string]string{}}
		hasOSD := false
		for i := range daemons {
			d := &daemons[i]
			id, _ := deployment.IdentityInLab(d)
			listensOn := func(endpoint string) bool {
				return slices.ContainsFunc(d.Addresses, func(a lab.Address) bool { return a.Addr == endpoint })
			}
			if d.State == lab.Running && id.Name == d.Name && ms.include(id, listensOn) {
				found.Stores[d.Name] = id.Store
				hasOSD = hasOSD || deployment.IsOSD(d.Name)
			}
		}
		if hasOSD {
			return found, checkAllFound(ms, found.Stores, found)
		}
	}
	return nil, nil
}
