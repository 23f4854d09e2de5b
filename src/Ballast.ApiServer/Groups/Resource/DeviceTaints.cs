using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Resource;

/// <summary>Device taints and tolerations.</summary>
internal static class DeviceTaints
{
    public static void Check(Field taint)
    {
        foreach (var problem in NameRules.QualifiedName(taint["key"].Text))
            taint["key"].Add(FieldError.Invalid(taint["key"].Path, taint["key"].Text, problem));
        taint["value"].Invalid(NameRules.LabelValue(taint["value"].Text));
        taint["effect"].RequiredOneOf("NoExecute", "NoSchedule", "None");
    }

    public static void CheckToleration(Field toleration)
    {
        toleration["key"].QualifiedName();
        var op = toleration["operator"];
        var value = toleration["value"];
        switch (op.Text)
        {
            case "Exists":
                if (!value.IsEmpty)
                    value.Add(FieldError.Invalid(value.Path, value.Text, "must be empty for operator `Exists`"));
                break;
            case "Equal":
                value.Invalid(NameRules.LabelValue(value.Text));
                break;
            case "":
                op.Missing();
                break;
            default:
                op.OneOf("Equal", "Exists");
                break;
        }
        if (toleration["key"].IsEmpty && op.Text != "Exists")
            op.Add(FieldError.Invalid(op.Path, op.Text, "must be Exists when `key` is empty"));
        toleration["effect"].OneOf("NoExecute", "NoSchedule", "None");
    }
}
