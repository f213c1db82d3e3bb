/**
 * The interface of a health check, which looks for problems that haven't caused an outage yet, such as a missing backup
 * or a worn disk.
 *
 * A `Check` declares the kinds of problem that it can detect (`FindingKind`), and returns a `Finding` for each
 * occurrence, for example of the kind `disk-worn` with the subject `pve1/sda`. For anything that it can't evaluate it
 * returns an `Unknown`, so that this isn't mistaken for a good result.
 */
import { type Bilingual, defineTexts, type Language, type WrittenTexts } from '../../core/language.ts'
import type { Placeholders, Template, Values, ValuesOf } from '../../core/placeholders.ts'
import type { Services } from '../../core/services.ts'
import type { Guest, GuestConfig, GuestSnapshot, Proxmox, Resources } from '../../proxmox/port.ts'
import type { Unknown } from './unknown.ts'

export const daySeconds = 86_400

/** The severities, from most to least severe. */
export const findingSeverities = ['critical', 'warning', 'notice'] as const

interface KindStrings {
  /** Describes the problem, such as `{guest} has no backup.` */
  says: string
  /** The label of the button for findings that have a fix. */
  button?: string
  /** What to do about a finding that no command fixes. */
  advice?: string
  /**
   * Replaces `says` and `advice` on a line for several findings with the same cause. `{names}` lists the `label` value
   * of each finding, or its `name` if it has no label.
   */
  saysOfMany?: Template<'count' | 'names'>
}

/** A type of problem, with its texts in each language. The `id` is stored, so it must not change. */
export interface FindingKind extends Record<Language, KindStrings> {
  id: string
  severity: (typeof findingSeverities)[number]
  /** Set if the problem gets its own incident or message, so it shouldn't also be posted as a new finding. */
  isPostedElsewhere?: true
  /** Set if admins often choose this on purpose, which lets them hide the finding permanently. */
  mayBeIntended?: true
  /** Hides the finding as redundant while the same guest or node has a finding of one of these kinds. */
  isCoveredBy?: readonly { id: string }[]
  /** Returns one command that fixes the findings of all these subjects. */
  fixMany?(subjects: string[]): string
}

/**
 * Defines a kind of finding. The types check the Spanish texts against the English ones, and preserve the placeholders
 * so that `finding` can require their values.
 */
export function defineFindingKind<const En extends KindStrings, const Es>(
  kind: Omit<FindingKind, Language> & WrittenTexts<En, Es>,
): Omit<FindingKind, Language> & Bilingual<En> {
  return { ...kind, ...defineTexts<En, Es>(kind) }
}

/** The values that a text needs. `{day}` and `{time}` are derived from `atSeconds`. */
type FindingValues<Text, Name = Placeholders<Text>> = ValuesOf<
  Name extends 'day' | 'time' ? 'atSeconds' : Name & string
>

type SaysOrAdvice<Texts> = Texts extends KindStrings ? Texts[keyof Texts & ('says' | 'advice')] : never

export interface Finding {
  kind: string
  /** A VMID, node or storage, optionally followed by a slash and a part of it, as in `100/unused0` or `pve1/sda`. */
  subject: string
  /** The values for the placeholders in the kind's texts. `{day}` and `{time}` are derived from `atSeconds`. */
  values: Values
  /** The chat command that fixes the problem. */
  fix?: string
}

export type Result = Finding | Unknown

export interface CheckContext {
  proxmox: Proxmox
  services: Pick<Services, 'volumes' | 'isLeftOut'>
  /**
   * The services for checking Quorum's own tokens and records. Undefined in `quorum check`, which needs no
   * installation.
   */
  installation?: Services
  cluster: string
  signal: AbortSignal
  resources: Resources
  onlineNodes: string[]
  guestsOn(node: string): readonly Guest[]
  /** The nodes that are switched off on purpose. They aren't checked, and that isn't reported. */
  spares?: readonly string[]
  /** The current time on the cluster's clock. */
  nowSeconds: number
  /** Returns a node's Proxmox version. Queries each node only once per run, however many checks call this. */
  readNodeVersion(node: string): Promise<string>
  /** Returns the replication jobs. Also queries them only once per run. */
  readReplicationPlans: Proxmox['replicationPlans']
}

export interface InspectedGuest {
  guest: Guest
  config: GuestConfig
  snapshots: GuestSnapshot[]
}

/**
 * A health check, which implements one or more of `checkCluster`, `checkNode` and `checkGuests`. If one of them throws,
 * the result is reported as unknown. The file system check implements none, because it has its own rotation through the
 * guests (`file-systems/read-guests.ts`).
 */
export interface Check {
  /** The name that users type, as in `health backups`. */
  id: string
  title: Record<Language, string>
  kinds: readonly FindingKind[]
  /** Set if a node takes seconds to respond to this check, so that it runs after the others. */
  isSlow?: true
  checkCluster?(context: CheckContext): Promise<Result[]>
  checkNode?(context: CheckContext, node: string): Promise<Result[]>
  /** Checks the given guests. The subject of each result must begin with the guest's VMID. */
  checkGuests?(context: CheckContext, guests: readonly InspectedGuest[]): Promise<Result[]> | Result[]
}

/**
 * Creates a finding, as in `finding(worn, 'pve1/sda', { node, disk, … })`. The compiler requires a value for every
 * placeholder in the kind's `says` and `advice` texts.
 */
export const finding = <Kind extends FindingKind>(
  { id }: Kind,
  subject: string | number,
  values: FindingValues<SaysOrAdvice<NoInfer<Kind>['en']>>,
): Finding => ({
  kind: id,
  subject: String(subject),
  values,
})

/**
 * Creates a finding with a `fix` command. That is shown instead of the advice, so the advice's values aren't needed.
 */
export const findingWithFix = <Kind extends FindingKind>(
  { id }: Kind,
  subject: string,
  values: FindingValues<NoInfer<Kind>['en']['says']>,
  fix: string,
): Finding => ({ kind: id, subject, values, fix })

export const findingId = ({ kind, subject }: Pick<Finding, 'kind' | 'subject'>): string => `${kind} ${subject}`

/** Returns the VMID, node or storage that a result is about, such as `pve1` for `pve1/sda`. */
export const getSubjectOwner = ({ subject }: Result): string => subject.split('/')[0]!
