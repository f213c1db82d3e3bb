/**
 * Types and constructors for the steps that result from comparing a cluster with a blueprint (a YAML file that
 * describes a cluster).
 *
 * Each item in the blueprint, such as a storage or a VM, becomes one step. The step is `done` if the item already
 * exists, and `todo` if a job can create it. If an existing storage or VM has different settings, we mark its step as
 * `impossible` instead of changing it, because it may hold data.
 */
import type { UserError } from '../../core/errors.ts'
import type { Placeholders, ValuesOf } from '../../core/placeholders.ts'
import type { blueprintEn } from './texts.ts'

type Texts = typeof blueprintEn

/** The phases of applying a blueprint, in order. */
export const sections = ['cluster', 'storage', 'guests', 'ha'] as const
export type Section = (typeof sections)[number]

/** The section that each kind of step belongs to. */
export const sectionOf: Readonly<Record<keyof Texts['steps'], Section>> = {
  create: 'cluster',
  join: 'cluster',
  storage: 'storage',
  download: 'storage',
  guest: 'guests',
  group: 'ha',
  rule: 'ha',
  resource: 'ha',
}

/**
 * A step's title before translation: the key of its text, and the values for that text's placeholders. For example,
 * `{ kind: 'join', values: { node: 'pve2', name: 'lab' } }` becomes "Join pve2 to cluster lab".
 */
export type StepTitle = {
  [Kind in keyof Texts['steps']]: { kind: Kind; values: ValuesOf<Placeholders<Texts['steps'][Kind]>> }
}[keyof Texts['steps']]

/** One step of applying a blueprint. A `todo` step carries its job, and an `impossible` step carries the reason. */
export type ApplyStep = { title: StepTitle } & (
  | { state: 'done' }
  | { state: 'todo'; job: Job }
  | { state: 'impossible'; reason: StepReason }
)

export interface Job {
  worker:
    | 'ceph-setup'
    | 'cluster-create'
    | 'cluster-join'
    | 'ha-config'
    | 'storage-add'
    | 'storage-download'
    | 'vm-create'
  payload: unknown
  /** The chat command that would perform just this step. */
  command: string
  /** The equivalent shell command. */
  shell: string
  /** A LUN (iSCSI disk) that the job will erase although it may contain data. A second user must approve this. */
  wipes?: string
  /** Warnings to show before the user confirms the job. */
  warnings?: string[]
}

/** A setting of an existing item, with its value on the cluster and its value in the blueprint. */
export type Setting = [name: string, current: string | number | undefined, wanted: string | number | undefined]

type ReasonCode = keyof Texts['reasons']

/** The placeholder values of a reason's text, except for `{differs}`, which is generated from `settings`. */
type ReasonValues<Code extends ReasonCode> = ValuesOf<Exclude<Placeholders<Texts['reasons'][Code]>, 'differs'>>

/** Why a step is impossible: the key of a translated text, and the values for its placeholders. */
export type StepReason = { [Code in ReasonCode]: { code: Code; values: ReasonValues<Code> } }[ReasonCode] & {
  /** Set if the code is `differs`: the settings that don't match the blueprint. */
  settings?: Setting[]
  /** Set if the code is `refused`: the error with which the step's own chat command would be rejected. */
  refused?: UserError
}

export const done = (title: StepTitle): ApplyStep => ({ title, state: 'done' })
export const todo = (title: StepTitle, job: Job): ApplyStep => ({ title, state: 'todo', job })
export const impossible = <Code extends ReasonCode>(
  title: StepTitle,
  code: Code,
  values: ReasonValues<Code>,
): ApplyStep => ({
  title,
  state: 'impossible',
  // The cast is needed because TypeScript can't narrow a generic code and its values to one member of the union.
  reason: { code, values } as StepReason,
})

/** Returns a `done` step if all settings match the blueprint, or an `impossible` step that lists the differences. */
export function compareSettings(title: StepTitle, settings: Setting[]): ApplyStep {
  const different = settings.filter(([, current, wanted]) => current !== wanted)
  if (different.length === 0) return done(title)
  return { title, state: 'impossible', reason: { code: 'differs', values: {}, settings: different } }
}
