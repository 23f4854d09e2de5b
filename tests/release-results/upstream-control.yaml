result: failed
passed: 63
failed: 1
skipped: 0
minutes: 30
ran: 'checkout --long SideBySideTests UpstreamScenarioTests TwinTests ApiTwinTests'
commit: "8eef857c"
