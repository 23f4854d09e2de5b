result: passed
passed: 1
failed: 0
skipped: 0
minutes: 13
ran: 'tests --long RunbookTests'
commit: "671dcd19"
package: 0.13.0-g3da17728
build: native
sha256: d96b38d1ccf2080159a2524150c34a0605fecc1b186c093127accbdc45b539a8
