// Package learncmd implements zeph learn: the lessons, the students' labs and their grading.
package learncmd
