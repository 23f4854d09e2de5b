result: passed
passed: 1
failed: 0
skipped: 0
minutes: 11
ran: 'tests --long The_last_release_is_upgraded_under_load_and_one_host_is_rolled_back'
commit: "e2b01f12"
package: 0.13.0-g38f75f85
build: native
sha256: c5a9f98dc28a46440bb68d2b1da3dccd0238b7600fc5435a2c1a0ae25b92ab56
