result: passed
passed: 4
failed: 0
skipped: 0
minutes: 9
ran: 'tests --long FencingDrillTests FalsePositiveDrillTests'
commit: "9ee6da28"
package: 0.13.0-g89d8629d
build: native
sha256: 2b30f672b5d8f59383e0ee85ed0745a102fe5f37e9ea55b4c641932ae4f136fd
