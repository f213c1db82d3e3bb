/**
 * Defines the reasons that make up the answer of the `why` command, which explains a guest's state.
 *
 * A reason is a text key plus values, such as `reason('node-offline', { node: 'pve1' })`. It's turned into a sentence
 * later, in the user's language.
 */
import type { Placeholders } from '../../../core/placeholders.ts'
import type { Prediction } from '../prediction/impact.ts'
import type { reasonsEn } from './texts.ts'

/** The key of a reason's text in `texts.ts`. */
export type ReasonCode = keyof typeof reasonsEn

/** One sentence of the `why` command's answer, before it's formatted. */
export interface WhyReason {
  code: ReasonCode
  /** The values for the text's placeholders. */
  values: Record<string, string | number>
  /** A prediction whose explanation is shown after the text. */
  prediction?: Prediction
  /** Proxmox's original error message. */
  raw?: string
  /** The command that fixes this problem, or several in the order in which to run them. */
  repair?: string | readonly string[]
}

/** The placeholders that the caller must fill. `{vmid}` is excluded because it's added during formatting. */
type ReasonValues<Code extends ReasonCode> = Exclude<Placeholders<(typeof reasonsEn)[Code]>, 'vmid'>

/**
 * Creates a reason. The types require a value for each placeholder of the text, and make `values` optional if it has
 * none.
 */
export function reason<Code extends ReasonCode>(
  code: Code,
  ...values: [ReasonValues<Code>] extends [never]
    ? [WhyReason['values']?]
    : [Record<ReasonValues<Code>, string | number> & WhyReason['values']]
): WhyReason
export function reason(code: ReasonCode, values: WhyReason['values'] = {}): WhyReason {
  return { code, values }
}
