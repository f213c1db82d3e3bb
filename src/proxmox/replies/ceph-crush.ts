/**
 * Parses Ceph's CRUSH map, which Proxmox returns as the text output of `crushtool -d`.
 *
 * The map has a tree of buckets (roots, racks, hosts) whose leaves are the OSDs (one daemon per disk), and rules for
 * spreading copies of the data over that tree. Each bucket or rule is a section like `host pve1 { … item osd.0 … }`.
 */
import { z } from 'zod'

export interface CrushBucket {
  /** The kind of bucket, such as `host`, `rack` or `root`. */
  type: string
  name: string
  /** The names of the buckets and OSDs directly below this bucket. */
  items: string[]
}

export interface CrushRule {
  name: string
  /** The rule's steps, such as `take default class ssd`, `chooseleaf firstn 0 type host` and `emit`. */
  steps: string[]
}

export interface CrushMap {
  buckets: CrushBucket[]
  rules: CrushRule[]
}

const captureAll = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map((match) => match[1]!)

function parseCrushMap(text: string): CrushMap {
  const map: CrushMap = { buckets: [], rules: [] }
  // Strip the `#` comments, then match each `<type> <name> { <body> }` section.
  const sections = text.replace(/#.*/g, '').matchAll(/^(\S+) (\S+) \{$([^}]*)^\}/gm)

  for (const [, type = '', name = '', body = ''] of sections) {
    if (type === 'rule') map.rules.push({ name, steps: captureAll(body, /^[ \t]{0,16}step (.{0,200}\S)/gm) })
    // A `choose_args` section only holds alternative weights. Any other section is a bucket.
    else if (type !== 'choose_args')
      map.buckets.push({ type, name, items: captureAll(body, /^[ \t]{0,16}item (\S+)/gm) })
  }
  return map
}

export const CrushMapReply: z.ZodType<CrushMap> = z.string().transform(parseCrushMap)
