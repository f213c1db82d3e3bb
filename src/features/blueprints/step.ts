/**
 * The steps that result from comparing a cluster with a blueprint (a YAML file that describes one).
 *
 * The step of a missing item carries the job that creates it. An existing storage or VM that differs in a compared
 * setting is `impossible` rather than changed, because it may hold data.
 */
import type { UserError } from '../../core/errors.ts'
import type { Placeholders, ValuesOf } from '../../core/placeholders.ts'
import type { blueprintEn } from './texts.ts'

type Texts = typeof blueprintEn

export const sections = ['cluster', 'storage', 'guests', 'ha'] as const
export type Section = (typeof sections)[number]

/** What each kind of step belongs to. */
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

/** The kind of a step, which is the key of its title in the texts, and the values in that title. */
export type StepTitle = {
  [Kind in keyof Texts['steps']]: { kind: Kind; values: ValuesOf<Placeholders<Texts['steps'][Kind]>> }
}[keyof Texts['steps']]

/** A step of a blueprint: already `done`, still `todo` by its job, or `impossible` for a reason. */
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
  /** The chat command for this step alone. */
  command: string
  /** The equivalent shell command. */
  shell: string
  /** A LUN that will be erased although it may contain data. Another person must approve. */
  wipes?: string
  /** What people should know before they confirm it. */
  warnings?: string[]
}

/** A setting of something that exists: its name, its value on the cluster, and its value in the blueprint. */
export type Setting = [name: string, current: string | number | undefined, wanted: string | number | undefined]

type ReasonCode = keyof Texts['reasons']

/** `{differs}` is made from the settings. */
type ReasonValues<Code extends ReasonCode> = ValuesOf<Exclude<Placeholders<Texts['reasons'][Code]>, 'differs'>>

export type StepReason = { [Code in ReasonCode]: { code: Code; values: ReasonValues<Code> } }[ReasonCode] & {
  /** For `differs`. */
  settings?: Setting[]
  /** For `refused`: the error of the step's own command. */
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
  // The compiler does not see that a generic code and its values are one member of the union.
  reason: { code, values } as StepReason,
})

/** What exists is compared with the blueprint and never changed. */
export function compareSettings(title: StepTitle, settings: Setting[]): ApplyStep {
  const different = settings.filter(([, current, wanted]) => current !== wanted)
  if (different.length === 0) return done(title)
  return { title, state: 'impossible', reason: { code: 'differs', values: {}, settings: different } }
}
