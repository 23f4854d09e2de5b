using Ballast.Bench.Micro;
using Ballast.Bench.Micro.Scheduling;
using BenchmarkDotNet.Running;

if (args is ["scheduling", .. var cases])
    await SchedulingRun.RunAsync(cases);
else if (args is ["handshakes", .. var role])
    await HandshakeStorm.RunAsync(role);
else
    _ = BenchmarkSwitcher.FromAssembly(typeof(Program).Assembly).Run(args);
