result: passed
passed: 1
failed: 0
skipped: 0
minutes: 15
ran: 'tests --long The_scenarios_of_nodes_and_applications_pass_and_raise_their_alerts'
commit: "d2967fab"
package: 0.13.0-g89d8629d
build: native
sha256: 2b30f672b5d8f59383e0ee85ed0745a102fe5f37e9ea55b4c641932ae4f136fd
