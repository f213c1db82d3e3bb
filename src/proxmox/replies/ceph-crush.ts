/**
 * Parses Ceph's CRUSH map, which Proxmox returns as the text of `crushtool -d`.
 *
 * The map is a tree of "buckets" (roots, racks, hosts) with the OSDs, the daemons of the disks, as leaves, and rules
 * that say how copies are spread over it. Each is a section such as `host pve1 {` … `item osd.0` … `}`.
 */
import { z } from 'zod'

export interface CrushBucket {
  /** `host`, `rack`, `root`, … */
  type: string
  name: string
  /** The names of the buckets and OSDs directly below it. */
  items: string[]
}

export interface CrushRule {
  name: string
  /** Such as `take default class ssd`, `chooseleaf firstn 0 type host` and `emit`. */
  steps: string[]
}

export interface CrushMap {
  buckets: CrushBucket[]
  rules: CrushRule[]
}

const captureAll = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map((match) => match[1]!)

function parseCrushMap(text: string): CrushMap {
  const map: CrushMap = { buckets: [], rules: [] }
  const sections = text.replace(/#.*/g, '').matchAll(/^(\S+) (\S+) \{$([^}]*)^\}/gm)

  for (const [, type = '', name = '', body = ''] of sections) {
    if (type === 'rule') map.rules.push({ name, steps: captureAll(body, /^[ \t]{0,16}step (.{0,200}\S)/gm) })
    else if (type !== 'choose_args')
      map.buckets.push({ type, name, items: captureAll(body, /^[ \t]{0,16}item (\S+)/gm) })
  }
  return map
}

export const CrushMapReply: z.ZodType<CrushMap> = z.string().transform(parseCrushMap)
