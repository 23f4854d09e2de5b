result: passed
passed: 1
failed: 0
skipped: 0
minutes: 8
ran: 'tests --long VolumeRestoreTests'
commit: "d1e1ecb7"
package: 0.13.0-ga67c0044
build: native
sha256: 1d58fda46b4e3310a9af2d340442814563547790d7bf35917527fd17468fb8e2
