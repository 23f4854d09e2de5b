using Ballast.Admin.Prerequisites;

namespace Ballast.Admin.Tests.Prerequisites;

public sealed class UpdateListsTests
{
    [Fact]
    public void A_package_whose_script_has_failed_is_unfinished() =>
        Assert.Equal(
            ["linux-image is half-configured", "udev is unpacked"],
            UpdateLists.Unfinished("installed bash\nhalf-configured linux-image\nconfig-files old\nunpacked udev\n")
        );

    [Fact]
    public void Apt_names_updates_and_new_packages() =>
        Assert.Equal(
            ["libc6:i386 2.41-6 → 2.41-12", "linux-image-6.12.9-amd64 6.12.9-1"],
            UpdateLists
                .OfApt(
                    """
                    The following packages have been kept back:
                      held
                    Inst libc6:i386 [2.41-6] (2.41-12 Debian:13.1/stable [i386]) [libc-bin:amd64 ]
                    Inst linux-image-6.12.9-amd64 (6.12.9-1 Debian-Security:13/stable-security [amd64])
                    Conf libc6:i386 (2.41-12 Debian:13.1/stable [i386])
                    """
                )
                .Select(update => $"{update}")
        );

    [Theory]
    [InlineData("2.1.0 500|1.7.3 500|1.7.2 500|*1.7.1 100", "1.7.3")]
    [InlineData("2.1.0 500|1.7.3 100|1.7.2 500|*1.7.1 100", "1.7.2")]
    [InlineData("2.1.0 500|1.7.3 -1|*1.7.1 100|1.7.0 500", null)]
    [InlineData("2.1.0 500", null)]
    public void A_fix_behind_a_new_minor_version_is_chosen_by_apts_priorities(string versions, string? fix)
    {
        var policy = string.Concat(
            versions
                .Split('|')
                .Select(line => $" {(line[0] == '*' ? "***" : "   ")} {line.TrimStart('*')}\n        500 file:/srv ./ Packages\n")
        );
        Assert.Equal(fix, UpdateLists.FixBehind(new("containerd", "1.7.1", "2.1.0"), policy)?.To);
    }

    [Fact]
    public void Dnf_wraps_long_names_and_lists_obsoletes_again() =>
        Assert.Equal(
            ["containerd.io 1.7.1-3.el9 → 1.7.2-1.el9", "a-very-long-name 1-1 → 2:2.0-1.el9"],
            UpdateLists
                .OfDnf(
                    """

                    containerd.io.x86_64    1.7.2-1.el9    docker
                    a-very-long-name.noarch
                                            2:2.0-1.el9    baseos
                    Obsoleting Packages
                    other.x86_64            1-2.el9        baseos
                    """,
                    "containerd.io 1.7.1-3.el9\na-very-long-name 1-1\n"
                )
                .Select(update => $"{update}")
        );

    [Fact]
    public void Zypper_answers_in_XML() =>
        Assert.Equal(
            new PackageUpdate("glibc", "2.38-1", "2.38-2"),
            Assert.Single(
                UpdateLists.OfZypper(
                    """
                    <stream><update-status><update-list>
                    <update kind="package" name="glibc" edition="2.38-2" arch="x86_64" edition-old="2.38-1"/>
                    </update-list></update-status></stream>
                    """
                )
            )
        );

    [Theory]
    [InlineData("etcd-server", "3.5.16-4", "3.5.30-1", true, false)]
    [InlineData("etcd-server", "3.5.30-1", "3.6.0-1", true, true)]
    [InlineData("containerd.io", "1.7.24~ds1-6", "1:2.1.9-1", true, true)]
    [InlineData("linux-image-amd64", "6.1.0-1", "6.12.9-1", true, false)]
    [InlineData("kernel-core", "5.14.0-1.el9", "5.14.0-2.el9", true, false)]
    [InlineData("linux-libc-dev", "6.1.0-1", "6.12.9-1", false, false)]
    [InlineData("tzdata", "2026a-1", "2026b-1", false, false)]
    public void An_update_may_need_a_reboot_or_be_an_upgrade(string name, string from, string to, bool reboots, bool isUpgrade) =>
        Assert.Equal(
            (reboots, isUpgrade),
            new PackageUpdate(name, from, to) is var update ? (update.NeedsReboot, update.IsUpgrade) : default
        );
}
