namespace Ballast.Architecture.Tests;

/// <summary>The script that a package runs when it is installed. Stand-ins take the place of all that would change this machine.</summary>
public sealed class RegisterScriptTests
{
    [Theory]
    [InlineData("flags : fpu sse2 pni cx16", false)]
    [InlineData("flags : fpu sse2 pni cx16 ssse3 sse4_1 sse4_2 popcnt", true)]
    [InlineData("Features : fp asimd", true)]
    public async Task A_version_becomes_the_command_only_if_the_processor_can_run_it(string cpuinfo, bool isRegistered)
    {
        var result = await ScratchScript.RunAsync(
            $"""
            mkdir bin
            for tool in mkdir cp systemctl update-alternatives; do printf '#!/bin/sh\necho %s\n' $tool >bin/$tool; done
            chmod +x bin/*
            echo '{cpuinfo}' >cpuinfo
            sed "s#/proc/cpuinfo#$root/cpuinfo#g" "$0/eng/packaging/register" >register
            PATH=$root/bin:$PATH sh register
            """
        );

        Assert.Equal(isRegistered ? 0 : 1, result.Code);
        Assert.Equal(isRegistered, result.Output.Contains("update-alternatives", StringComparison.Ordinal));
        Assert.Equal(!isRegistered, result.Output.Contains("lacks x86-64-v2", StringComparison.Ordinal));
    }
}
