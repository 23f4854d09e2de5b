result: failed
passed: 62
failed: 2
skipped: 0
minutes: 9
ran: 'checkout --long SideBySideTests UpstreamScenarioTests TwinTests ApiTwinTests'
commit: "7516a11f"
