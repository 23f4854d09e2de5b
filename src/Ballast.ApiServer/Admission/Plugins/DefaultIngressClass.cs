using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Groups;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Plugins;

/// <summary>An ingress that names no class gets the default one, if there is one.</summary>
internal sealed class DefaultIngressClass(AdmissionObjects objects) : IMutatingAdmission
{
    private const string OldClass = "kubernetes.io/ingress.class";
    private const string OwnClass = "ballast";
    private static readonly GroupResource Classes = new("networking.k8s.io", "ingressclasses");

    public string Name => "DefaultIngressClass";

    public bool Handles(AdmissionOperation operation) => operation is AdmissionOperation.Create or AdmissionOperation.Update;

    public async ValueTask AdmitAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (!attributes.Is("networking.k8s.io", "ingresses") || attributes.Document is not { } ingress)
            return;
        var spec = ingress.ObjectAt("spec");
        // The cluster file's ingress can serve either the Ingresses with this annotation or those without any class, but not both.
        if (ingress.Annotations?.StringAt(OldClass) == OwnClass)
            spec["ingressClassName"] ??= OwnClass;
        if (
            attributes.Operation == AdmissionOperation.Update
            || spec["ingressClassName"] is not null
            || ingress.Annotations?.ContainsKey(OldClass) == true
        )
            return;
        if (DefaultClass.Newest(await objects.ListAsync(Classes, "", cancel), "ingressclass.kubernetes.io/is-default-class") is { } chosen)
            spec["ingressClassName"] = chosen.Name;
    }
}
