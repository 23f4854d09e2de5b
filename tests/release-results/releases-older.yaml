result: passed
passed: 11
failed: 0
skipped: 0
minutes: 11
ran: 'tests --long An_earlier_release_upgrades_and_is_restored A_release_with_WireGuard_still_encrypts_after_its_start_and_its_upgrade'
commit: "5ea26ef1"
package: 0.13.0-g5ea26ef1
build: native
sha256: d4a4feb66fbcf62191392791124a4bfd5a663a054f6dc6ab2de2a17f5c435a6c
