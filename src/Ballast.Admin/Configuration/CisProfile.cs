using Ballast.Admin.Hosts;

namespace Ballast.Admin.Configuration;

/// <summary>What <c>profile: cis</c> adds to the components' settings. The user's own flags and fields win over it.</summary>
internal static class CisProfile
{
    public const string Field = "profile";
    public const string Name = "cis";

    /// <summary>Its key in <c>kubeadm-config</c>.</summary>
    public const string Key = "Profile";

    /// <summary>The value of <see cref="Key"/> once the profile was turned off.</summary>
    public const string None = "none";

    public const string KubeletAuthorityFlag = "kubelet-certificate-authority";

    /// <summary>Those of check 1.2.29 that every version of etcd knows by the same names.</summary>
    private const string CipherSuites =
        "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,"
        + "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";

    public const string KubeletCipherSuites = $"tlsCipherSuites: [{CipherSuites}]\n";
    public const string KubeletFields = $"serverTLSBootstrap: true\n{KubeletCipherSuites}";

    /// <summary>None in a cluster without the profile.</summary>
    public static IReadOnlyList<KeyValuePair<string, string>> FlagsOf(string component, ClusterConfiguration cluster, HostPaths paths) =>
        component switch
        {
            _ when !cluster.HasCisProfile => [],
            "kube-apiserver" =>
            [
                new("audit-log-compress", "true"),
                new("audit-log-maxage", "30"),
                new("audit-log-maxbackup", "10"),
                new("audit-log-maxsize", "100"),
                // No request waits for a disk that is slow or full.
                new("audit-log-mode", "batch"),
                new("audit-log-path", paths.AuditLog),
                new("audit-policy-file", paths.AuditPolicy),
                new(KubeletAuthorityFlag, paths.Pki("ca.crt")),
                new("service-account-extend-token-expiration", "false"),
                new("tls-cipher-suites", CipherSuites),
            ],
            // etcd refuses to start with both.
            "etcd" => cluster.EtcdArguments.Contains(new("tls-min-version", "TLS1.3")) ? [] : [new("cipher-suites", CipherSuites)],
            _ => [new("tls-cipher-suites", CipherSuites)],
        };
}
