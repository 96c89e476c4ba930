// Package experiment runs a study: one scenario, with some of its keys varied, for a range of seeds. Each combination
// of values is a point, and a point with a seed is a run.
//
// A study lives in a directory:
//
//	study.json          the Study, which identifies the directory's inputs
//	scenario.yaml       the scenario as it was given
//	points/3.yaml       the scenario of each point, which needs no file outside the directory
//	runs/3-7.json       the Result of point 3 with seed 7
//	results.csv, report.html, figures/      derived from the above
//
// Every file appears atomically, and a run's file never changes. A study can therefore be stopped in any way and
// continued, several processes can share a directory, and merging directories amounts to copying runs. Adding seeds
// changes only their range in study.json.
package experiment
