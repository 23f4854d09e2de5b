result: passed
passed: 3
failed: 0
skipped: 0
minutes: 20
ran: 'tests --long It_grows_is_upgraded_and_gets_new_CAs Its_first_control_plane_is_wiped_and_then_all_machines_are_lost HinderedRestoreTests'
commit: "61a590b8"
package: 0.13.0-g9fb949d2
build: native
sha256: dd46879e0a4ce13b75302e42d7e78c9f1c07723d493b7552af10f0016926f4f7
