# The records have this release. An edit of it or of its chart would be a change to them.
charts:
  - {name: notes, namespace: notes, chart: ./chart, values: {text: released}}
