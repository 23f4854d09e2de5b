result: passed
passed: 35
failed: 0
skipped: 0
minutes: 10
ran: 'tests --long ContainerConformanceTests ResourceTests ServiceTests StreamTests TenantTests VolumeTests'
commit: "830ba1ad"
