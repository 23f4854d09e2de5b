using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;

namespace Ballast.ComponentBase.Serving;

/// <summary>
/// Who a certificate's subject says its holder is: CN is the user, each O a group. Signers, approvers and authenticators must all
/// read it the same way.
/// </summary>
/// <param name="CommonNames">Every CN; a certificate should have one.</param>
/// <param name="Organizations">Every O.</param>
/// <param name="Uid">The user's UID; empty if there is none.</param>
public sealed record CertificateIdentity(IReadOnlyList<string> CommonNames, IReadOnlyList<string> Organizations, string Uid)
{
    private const string CommonNameOid = "2.5.4.3";
    private const string OrganizationOid = "2.5.4.10";
    private const string UidOid = "1.3.6.1.4.1.57683.2";

    /// <summary>The last CN, as in Go; empty if there is none.</summary>
    public string CommonName => CommonNames is [.., var last] ? last : "";

    /// <inheritdoc cref="Of(X500DistinguishedName)"/>
    public static CertificateIdentity Of(X509Certificate2 certificate) => Of(certificate.SubjectName);

    /// <remarks>
    /// Read from the DER: several O values may appear in one relative name, as Go writes them, which the text form does not keep apart.
    /// </remarks>
    /// <exception cref="AsnContentException">The subject is malformed.</exception>
    public static CertificateIdentity Of(X500DistinguishedName subject)
    {
        var names = new List<string>();
        var organizations = new List<string>();
        var uid = "";
        var relativeNames = new AsnReader(subject.RawData, AsnEncodingRules.DER).ReadSequence();
        while (relativeNames.HasData)
        {
            var attributes = relativeNames.ReadSetOf(skipSortOrderValidation: true);
            while (attributes.HasData)
            {
                var attribute = attributes.ReadSequence();
                switch (attribute.ReadObjectIdentifier())
                {
                    case CommonNameOid:
                        names.Add(Text(attribute));
                        break;
                    case OrganizationOid:
                        organizations.Add(Text(attribute));
                        break;
                    case UidOid:
                        uid = Text(attribute);
                        break;
                    default:
                        break;
                }
            }
        }
        return new(names, organizations, uid);
    }

    private static string Text(AsnReader value) => value.ReadCharacterString((UniversalTagNumber)value.PeekTag().TagValue);
}
