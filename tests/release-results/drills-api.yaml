result: failed
passed: 0
failed: 1
skipped: 0
minutes: 7
ran: 'tests --long The_scenarios_of_the_API_and_the_leaders_pass_and_raise_their_alerts'
commit: "2d7a04d9"
package: 0.13.0-g89d8629d
build: native
sha256: 2b30f672b5d8f59383e0ee85ed0745a102fe5f37e9ea55b4c641932ae4f136fd
