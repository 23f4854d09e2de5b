result: passed
passed: 64
failed: 0
skipped: 0
minutes: 28
ran: 'checkout --long SideBySideTests UpstreamScenarioTests TwinTests ApiTwinTests'
commit: "06d53363"
