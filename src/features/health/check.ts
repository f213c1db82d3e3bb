/**
 * The interface of a health check, which looks for problems that cause no outage yet, such as a missing backup or a
 * worn disk.
 *
 * A `Check` declares the `FindingKind`s of problem that it knows, and returns a `Finding` for each instance: the kind
 * `disk-worn` with the subject `pve1/sda`. What it cannot judge, it returns as `Unknown`, so that this is not mistaken
 * for a good result.
 */
import type { Language } from '../../core/language.ts'
import type { Values } from '../../core/placeholders.ts'
import type { Services } from '../../core/services.ts'
import type { Guest, GuestConfig, GuestSnapshot, Proxmox, Resources } from '../../proxmox/port.ts'
import type { Unknown } from './unknown.ts'

export const daySeconds = 86_400

/** Worst first. */
export const severities = ['critical', 'warning', 'notice'] as const

interface KindStrings {
  says: string
  /** The label of the button, for findings that have a fix. */
  button?: string
  /** What to do about a finding that no command fixes. */
  advice?: string
  /** Replaces `says` on a line for many findings, with `{count}` and `{names}`. */
  saysOfMany?: string
}

/** One thing that can be wrong. Its id is stored, so it must not change. */
export interface FindingKind extends Record<Language, KindStrings> {
  id: string
  severity: (typeof severities)[number]
  /** It has an incident or a message of its own, so it is not posted as a new finding too. */
  isPostedElsewhere?: true
  /** One command that fixes the findings of all these subjects. */
  fixMany?(subjects: string[]): string
}

export interface Finding {
  kind: string
  /** A VMID, node or storage, and after a slash the part of it: `100/unused0`, `pve1/sda`. */
  subject: string
  /** For the places in the texts of its kind. `{day}` and `{time}` are made from `atSeconds`. */
  values: Values
  /** The command that removes the finding. */
  fix?: string
}

export type Result = Finding | Unknown

export interface CheckContext {
  proxmox: Proxmox
  services: Services
  cluster: string
  signal: AbortSignal
  resources: Resources
  onlineNodes: string[]
  /** On the cluster's clock. */
  nowSeconds: number
  /** Asks each node once in a round, however many checks need its version. */
  readNodeVersion(node: string): Promise<string>
}

export interface InspectedGuest {
  guest: Guest
  config: GuestConfig
  snapshots: GuestSnapshot[]
}

/**
 * A check has one or more of the three functions. What one of them throws is reported as unknown. Only the check of file
 * systems has none, because it takes its own turns through the guests (file-systems/read-guests.ts).
 */
export interface Check {
  /** What people type: `health backups`. */
  id: string
  title: Record<Language, string>
  kinds: readonly FindingKind[]
  /** A node takes seconds to answer it, so it runs after the others. */
  isSlow?: true
  checkCluster?(context: CheckContext): Promise<Result[]>
  checkNode?(context: CheckContext, node: string): Promise<Result[]>
  /** The subject of each result begins with the VMID. */
  checkGuests?(context: CheckContext, guests: readonly InspectedGuest[]): Promise<Result[]> | Result[]
}

export const finding = ({ id }: FindingKind, subject: string | number, values: Values): Finding => ({
  kind: id,
  subject: String(subject),
  values,
})

export const findingId = ({ kind, subject }: Finding): string => `${kind} ${subject}`

/** The VMID, node or storage that a result is about. */
export const getSubjectOwner = ({ subject }: Result): string => subject.split('/')[0]!
