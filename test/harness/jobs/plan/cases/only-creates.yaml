schemaVersion: 1
name: only-creates
description: New keys at a fixed rate, and nothing else
phases: [{ name: load, kind: hold, duration: 60s }]
objects:
  record: { resource: records, size: 1KiB }
sources:
  - {
      name: puts,
      model: mixed,
      object: record,
      reads: 0,
      pick: sequential,
      arrivals: { kind: closed, clients: 50, rate: 2000/s },
    }
