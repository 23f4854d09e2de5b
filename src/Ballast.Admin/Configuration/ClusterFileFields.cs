using System.Net;
using Ballast.ComponentBase.Configuration;

namespace Ballast.Admin.Configuration;

/// <summary>The kinds of fields that a <see cref="ClusterFile"/> has. Each is null if it is absent or wrong.</summary>
internal static class ClusterFileFields
{
    extension(ConfigurationField setting)
    {
        public int? Between(int least, int most)
        {
            if (setting.Number() is not { } number)
                return null;
            if (number >= least && number <= most)
                return number;
            setting.Refuse($"{number} is out of range: choose from {least} to {most}");
            return null;
        }

        public TimeSpan? UpToADay()
        {
            if (setting.Duration() is not { } duration)
                return null;
            if (duration >= TimeSpan.FromSeconds(1) && duration <= TimeSpan.FromHours(24))
                return duration;
            setting.Refuse("is out of range: choose from 1s to 24h");
            return null;
        }

        /// <summary>One of the lower-case <paramref name="names"/>, however it is capitalized.</summary>
        public string? Choice(params IReadOnlyList<string> names) =>
            setting.Text()?.ToLowerInvariant() is { } text && names.Contains(text) ? text : setting.OneOf(names);

        public IPAddress? HostAddress()
        {
            if (setting.Text() is not { } text)
                return null;
            if (
                ClusterChecks.Address(text) is { IsIPv6Multicast: false, IsIPv6LinkLocal: false } address
                && !text.Any(c => c is '[' or '%')
                && !address.Equals(IPAddress.IPv6Any)
                && address.GetAddressBytes() is not [0 or >= 224, _, _, _]
            )
                return address;
            setting.Refuse($"is \"{text}\", but should be an IP address that the hosts can reach, like 10.0.0.11");
            return null;
        }

        /// <summary>A path on the machine that reads the file, made full. It may begin with <c>~/</c>.</summary>
        public string? LocalPath(string folder)
        {
            if (setting.Text() is not { } text)
                return null;
            if (text.Any(char.IsControl))
            {
                setting.Refuse("is not the name of a file");
                return null;
            }
            var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
            return Path.GetFullPath(text.StartsWith("~/", StringComparison.Ordinal) ? home + text[1..] : text, folder);
        }
    }
}
