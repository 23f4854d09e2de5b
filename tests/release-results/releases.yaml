result: passed
passed: 27
failed: 0
skipped: 0
minutes: 9
ran: 'tests --long The_newest_release_starts_upgrades_and_is_restored An_earlier_release_starts_with_all_its_objects UpgradeRehearsalTests'
commit: "6acfd7da"
package: 0.13.0-g9fb949d2
build: native
sha256: e88b251cb223035cafa62c2da214309c0faccbe9ce24f6a72e4e7d16d52bd01c
