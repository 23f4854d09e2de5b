result: passed
passed: 6
failed: 0
skipped: 0
minutes: 16
ran: 'tests --long VirtualMachineTests'
commit: "9c0c5a6d"
package: 0.13.0-g3da17728
build: native
sha256: d96b38d1ccf2080159a2524150c34a0605fecc1b186c093127accbdc45b539a8
