result: passed
passed: 2
failed: 0
skipped: 0
minutes: 11
ran: 'tests --long Its_first_control_plane_is_wiped_and_then_all_machines_are_lost HinderedRestoreTests'
commit: "5c3e626d"
package: 0.13.0-g3da17728
build: native
sha256: d96b38d1ccf2080159a2524150c34a0605fecc1b186c093127accbdc45b539a8
