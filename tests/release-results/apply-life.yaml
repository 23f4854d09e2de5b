result: passed
passed: 3
failed: 0
skipped: 0
minutes: 21
ran: 'tests --long It_grows_is_upgraded_and_gets_new_CAs Its_first_control_plane_is_wiped_and_then_all_machines_are_lost HinderedRestoreTests'
commit: "345234f9"
package: 0.13.0-ge1694f7e
build: native
sha256: 9209d439f6b9976a1a6c2a9385a25e7923a33e6f3b2e09d3fe331ab2759a472c
