result: passed
passed: 1
failed: 0
skipped: 0
minutes: 9
ran: 'tests --long The_last_release_is_upgraded_under_load_and_one_host_is_rolled_back'
commit: "49095705"
package: 0.13.0-ge1694f7e
build: native
sha256: 9209d439f6b9976a1a6c2a9385a25e7923a33e6f3b2e09d3fe331ab2759a472c
