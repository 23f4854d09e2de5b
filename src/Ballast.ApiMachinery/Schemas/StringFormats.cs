using System.Buffers.Text;
using System.Globalization;
using System.Net;
using System.Net.Mail;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.RegularExpressions;
using Ballast.ApiMachinery.Validation;

namespace Ballast.ApiMachinery.Schemas;

/// <summary>The values of <c>format</c> that a CRD's strings are checked against. Dashes in a format's name do not count.</summary>
public static class StringFormats
{
    private const string Hex = "[[:xdigit:]]";
    private const string Octet = @"(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)";
    private const string IPv4 = $@"(0*{Octet}\.){{3}}0*{Octet}";
    private const string HostLabel = @"[\d\pL\pS]([-\d\pL\pS]{0,61}[\d\pL\pS])?";
    private const string CardNumber =
        @"4\d{12}(\d{3})?|(5[1-5]|65)\d{14}|6011\d{12}|3[47]\d{13}|3(0[0-5]|[68]\d)\d{11}|(2131|1800|35\d{3})\d{11}";

    private static readonly Dictionary<string, Func<string, bool>> Checks = new()
    {
        ["bsonobjectid"] = text => Is(text, $"{Hex}{{24}}"),
        ["byte"] = text => text.Length > 0 && !text.Any(char.IsWhiteSpace) && Base64.IsValid(text),
        ["cidr"] = IsCidr,
        ["creditcard"] = text => IsCardNumber(string.Concat(text.Where(char.IsAsciiDigit))),
        ["date"] = text => DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out _),
        ["datetime"] = text => KubernetesTime.TryParse(text.ToUpperInvariant(), out _),
        ["duration"] = text => Durations.ParseLeniently(text) is not null,
        ["email"] = text => MailAddress.TryCreate(text, out _),
        ["hexcolor"] = text => Is(text, $"#?({Hex}{{3}}){{1,2}}"),
        ["hostname"] = text => text.Length <= 255 && Is(text, $@"{HostLabel}|({HostLabel}\.)+\pL{{2,63}}"),
        ["ipv4"] = text => Is(text, IPv4) || (IsIPv6(text) && text.Contains('.', StringComparison.Ordinal)),
        ["ipv6"] = IsIPv6,
        ["isbn"] = text => IsIsbn10(Ungrouped(text)) || IsIsbn13(Ungrouped(text)),
        ["isbn10"] = text => IsIsbn10(Ungrouped(text)),
        ["isbn13"] = text => IsIsbn13(Ungrouped(text)),
        ["k8slongname"] = text => !NameRules.DnsSubdomain(text).Any(),
        ["k8sshortname"] = text => !NameRules.DnsLabel(text).Any(),
        ["mac"] = text =>
            text.Count(char.IsAsciiHexDigit) is 12 or 16 or 40
            && Is(text, $@"(({Hex}{{2}}:)+|({Hex}{{2}}-)+){Hex}{{2}}|({Hex}{{4}}\.)+{Hex}{{4}}"),
        ["password"] = _ => true,
        ["rgbcolor"] = text => Is(text, $@"rgb\((\s*{Octet}\s*,){{2}}\s*{Octet}\s*\)"),
        ["ssn"] = text => Is(text, @"\d{3}[- ]\d{2}[- ]\d{4}"),
        ["uri"] = text => Is(text, @"(/|[[:alpha:]][[:alnum:]+.-]*:)[[:^cntrl:]]*") && !Is(text, "[^/]+//[^/?]* .*"),
        ["uuid"] = text => IsUuid(text, Hex, Hex),
        ["uuid3"] = text => IsUuid(text, "3", Hex),
        ["uuid4"] = text => IsUuid(text, "4", "[89abAB]"),
        ["uuid5"] = text => IsUuid(text, "5", "[89abAB]"),
    };

    /// <summary>Null if Kubernetes does not know the format. Every string has such a format.</summary>
    public static Func<string, bool>? Find(string format) => Checks.GetValueOrDefault(format.Replace("-", "", StringComparison.Ordinal));

    private static bool Is(string text, string pattern) => Patterns.TryGet($"^({pattern})$", out var whole, out _) && whole.IsMatch(text);

    // .NET also reads brackets, ports and zones.
    private static bool IsIPv6(string text) => Is(text, $"{Hex}*:[[:xdigit:]:.]+") && IPAddress.TryParse(text, out _);

    // Host bits may be set: this is how an interface's address is written.
    private static bool IsCidr(string text) =>
        text.Split('/', 2) is [var address, var prefix]
        && int.TryParse(prefix, NumberStyles.None, CultureInfo.InvariantCulture, out var bits)
        && (IsIPv6(address) ? bits <= 128 : bits <= 32 && Is(address, IPv4));

    private static bool IsUuid(string text, string version, string variant) =>
        Is(text, $"{Hex}{{8}}-?{Hex}{{4}}-?{version}{Hex}{{3}}-?{variant}{Hex}{{3}}-?{Hex}{{12}}");

    private static string Ungrouped(string text) => string.Concat(text.Where(c => c != '-' && !char.IsWhiteSpace(c)));

    private static bool IsIsbn10(string digits) =>
        Is(digits, @"\d{9}[\dX]") && digits.Select((digit, i) => (i + 1) * (digit == 'X' ? 10 : digit - '0')).Sum() % 11 == 0;

    private static bool IsIsbn13(string digits) =>
        Is(digits, @"\d{13}") && digits.Select((digit, i) => (i % 2 == 0 ? 1 : 3) * (digit - '0')).Sum() % 10 == 0;

    // Luhn's checksum.
    private static bool IsCardNumber(string digits) =>
        Is(digits, CardNumber) && digits.Reverse().Select((digit, i) => (digit - '0') << (i % 2)).Sum(n => (n / 10) + (n % 10)) % 10 == 0;
}
