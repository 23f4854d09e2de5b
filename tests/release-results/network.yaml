result: passed
passed: 18
failed: 0
skipped: 0
minutes: 8
ran: 'tests --long NetworkRepairTests RoutedZonesTests NetworkTests EndpointLatencyTests SickHostTests PortSecurityTests'
commit: "fb69c93f"
package: 0.13.0-ge1694f7e
build: native
sha256: 9209d439f6b9976a1a6c2a9385a25e7923a33e6f3b2e09d3fe331ab2759a472c
