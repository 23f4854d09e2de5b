result: passed
passed: 11
failed: 0
skipped: 0
minutes: 11
ran: 'tests --long An_earlier_release_upgrades_and_is_restored A_release_with_WireGuard_still_encrypts_after_its_start_and_its_upgrade'
commit: "bc741132"
package: 0.13.0-g9fb949d2
build: native
sha256: e88b251cb223035cafa62c2da214309c0faccbe9ce24f6a72e4e7d16d52bd01c
