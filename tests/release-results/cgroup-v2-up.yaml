result: passed
passed: 1
failed: 0
skipped: 0
minutes: 13
ran: 'tests --long VirtualLaptopTests'
commit: "9d504d88"
package: 0.13.0-g5ea26ef1
build: native
sha256: d4a4feb66fbcf62191392791124a4bfd5a663a054f6dc6ab2de2a17f5c435a6c
