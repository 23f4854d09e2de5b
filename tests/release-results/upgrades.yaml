result: passed
passed: 11
failed: 0
skipped: 0
minutes: 9
ran: 'tests --long UpgradeTests KubernetesUpgradeTests CertificateTests CaRotationTests UpgradeToAnotherBuildTests'
commit: "e3042975"
package: 0.13.0-g9fb949d2
build: native
sha256: dd46879e0a4ce13b75302e42d7e78c9f1c07723d493b7552af10f0016926f4f7
