result: passed
passed: 1
failed: 0
skipped: 0
minutes: 15
ran: 'tests --long The_last_release_is_upgraded_under_load_and_one_host_is_rolled_back'
commit: "5b956e93"
package: 0.13.0-g3da17728
build: native
sha256: d96b38d1ccf2080159a2524150c34a0605fecc1b186c093127accbdc45b539a8
