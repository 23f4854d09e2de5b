result: passed
passed: 21
failed: 0
skipped: 0
minutes: 3
ran: 'tests --long S3CredentialKindTests ControlPlaneLibraryTests NodeLibraryTests'
commit: "89d8629d"
package: 0.13.0-g89d8629d
build: native
sha256: 2b30f672b5d8f59383e0ee85ed0745a102fe5f37e9ea55b4c641932ae4f136fd
