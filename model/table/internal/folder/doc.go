// Package folder turns a folder of images into rows, each with an image, its class and its patient.
//
// [List] walks the folder, skips what file servers and operating systems leave behind, and works out which level of subfolders holds
// the classes and which the patients. It refuses a folder that has two plausible readings, and counts every file that gets no row.
//
// Any name below the folder could be a patient's, so no error and no count of this package contains one.
package folder
