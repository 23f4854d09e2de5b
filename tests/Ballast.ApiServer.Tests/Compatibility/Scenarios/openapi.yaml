selectable fields are published as soon as they are added:
  - define: {schema: &colored {openAPIV3Schema: {properties: {color: {type: string}}}}}
  - {get: /openapi/v3/apis/$NS.example.com/v1}
  - define: {schema: *colored, selectableFields: [jsonPath: .color]}
  - {get: /openapi/v3/apis/$NS.example.com/v1, has: {components: {schemas: &published {com.example.$NS.v1.Thing: {x-kubernetes-selectable-fields: [fieldPath: color]}}}}}
  - {get: /openapi/v2, has: {definitions: *published}}
