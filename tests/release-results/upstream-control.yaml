result: passed
passed: 64
failed: 0
skipped: 0
minutes: 13
ran: 'checkout --long SideBySideTests UpstreamScenarioTests TwinTests ApiTwinTests'
commit: "89049501"
