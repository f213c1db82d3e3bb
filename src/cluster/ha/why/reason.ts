import type { Placeholders } from '../../../core/placeholders.ts'
import type { Prediction } from '../prediction/impact.ts'
import type { reasonsEn } from './texts.ts'

/** The key of a reason's text in texts.ts. */
export type ReasonCode = keyof typeof reasonsEn

/** One sentence in the answer of the command `why`, before it is put into words. */
export interface WhyReason {
  code: ReasonCode
  /** The values for the placeholders of the text. */
  values: Record<string, string | number>
  /** The reason of this prediction follows the text. */
  prediction?: Prediction
  /** Proxmox's own message. */
  raw?: string
  /** The command line that removes this fault. */
  repair?: string
}

/** `{vmid}` is added when the reason is put into words. */
type ReasonValues<Code extends ReasonCode> = Exclude<Placeholders<(typeof reasonsEn)[Code]>, 'vmid'>

export function reason<Code extends ReasonCode>(
  code: Code,
  ...values: [ReasonValues<Code>] extends [never]
    ? [WhyReason['values']?]
    : [Record<ReasonValues<Code>, string | number> & WhyReason['values']]
): WhyReason
export function reason(code: ReasonCode, values: WhyReason['values'] = {}): WhyReason {
  return { code, values }
}
