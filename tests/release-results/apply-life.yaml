result: passed
passed: 2
failed: 0
skipped: 0
minutes: 14
ran: 'tests --long Its_first_control_plane_is_wiped_and_then_all_machines_are_lost HinderedRestoreTests'
commit: "d1e1ecb7"
package: 0.13.0-ga67c0044
build: native
sha256: 1d58fda46b4e3310a9af2d340442814563547790d7bf35917527fd17468fb8e2
