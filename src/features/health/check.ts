/**
 * The interface of a health check, which looks for problems that cause no outage yet, such as a missing backup or a
 * worn disk.
 *
 * A `Check` declares the `FindingKind`s of problem that it knows, and returns a `Finding` for each instance: the kind
 * `disk-worn` with the subject `pve1/sda`. What it cannot judge, it returns as `Unknown`, so that this is not mistaken
 * for a good result.
 */
import { type Bilingual, defineTexts, type Language, type WrittenTexts } from '../../core/language.ts'
import type { Placeholders, Template, Values, ValuesOf } from '../../core/placeholders.ts'
import type { Services } from '../../core/services.ts'
import type { Guest, GuestConfig, GuestSnapshot, Proxmox, Resources } from '../../proxmox/port.ts'
import type { Unknown } from './unknown.ts'

export const daySeconds = 86_400

/** Worst first. */
export const findingSeverities = ['critical', 'warning', 'notice'] as const

interface KindStrings {
  says: string
  /** The label of the button, for findings that have a fix. */
  button?: string
  /** What to do about a finding that no command fixes. */
  advice?: string
  /**
   * Replaces `says` and `advice` on a line for many findings, with `{count}` and `{names}`. A finding is named by its
   * value `label`, or else `name`.
   */
  saysOfMany?: Template<'count' | 'names'>
  /** What people read of several findings with one cause, where `saysOfMany` is absent or longer than needed. */
  saysOfCause?: Template<'count' | 'names'>
}

/** One thing that can be wrong. Its id is stored, so it must not change. */
export interface FindingKind extends Record<Language, KindStrings> {
  id: string
  severity: (typeof findingSeverities)[number]
  /** It has an incident or a message of its own, so it is not posted as a new finding too. */
  isPostedElsewhere?: true
  /** People often choose this on purpose, so they can hide it for good. */
  mayBeIntended?: true
  /** It adds nothing, and is not listed, while the same guest or node has a finding of one of these kinds. */
  isCoveredBy?: readonly { id: string }[]
  /** One command that fixes the findings of all these subjects. */
  fixMany?(subjects: string[]): string
}

/** Checks the Spanish texts against the English ones, and keeps their placeholders for `finding`. */
export function defineFindingKind<const En extends KindStrings, const Es>(
  kind: Omit<FindingKind, Language> & WrittenTexts<En, Es>,
): Omit<FindingKind, Language> & Bilingual<En> {
  return { ...kind, ...defineTexts<En, Es>(kind) }
}

/** The values that a text needs. `{day}` and `{time}` are made from `atSeconds`. */
type FindingValues<Text, Name = Placeholders<Text>> = ValuesOf<
  Name extends 'day' | 'time' ? 'atSeconds' : Name & string
>

type SaysOrAdvice<Texts> = Texts extends KindStrings ? Texts[keyof Texts & ('says' | 'advice')] : never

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
  services: Pick<Services, 'volumes' | 'isLeftOut'>
  /** For the checks of Quorum's own tokens and records. `quorum check` runs without an installation, and has neither. */
  installation?: Services
  cluster: string
  signal: AbortSignal
  resources: Resources
  onlineNodes: string[]
  guestsOn(node: string): readonly Guest[]
  /** The nodes that are off on purpose. Nobody misses their checks. */
  spares?: readonly string[]
  /** On the cluster's clock. */
  nowSeconds: number
  /** Asks each node once in a round, however many checks need its version. */
  readNodeVersion(node: string): Promise<string>
  /** Asks once in a round too. */
  readReplicationPlans: Proxmox['replicationPlans']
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

export const finding = <Kind extends FindingKind>(
  { id }: Kind,
  subject: string | number,
  values: FindingValues<SaysOrAdvice<NoInfer<Kind>['en']>>,
): Finding => ({
  kind: id,
  subject: String(subject),
  values,
})

/** The command `fix` is shown in place of the advice, whose values are therefore not needed. */
export const findingWithFix = <Kind extends FindingKind>(
  { id }: Kind,
  subject: string,
  values: FindingValues<NoInfer<Kind>['en']['says']>,
  fix: string,
): Finding => ({ kind: id, subject, values, fix })

export const findingId = ({ kind, subject }: Pick<Finding, 'kind' | 'subject'>): string => `${kind} ${subject}`

/** The VMID, node or storage that a result is about. */
export const getSubjectOwner = ({ subject }: Result): string => subject.split('/')[0]!
