import type { reasonsEn } from './texts.ts'

/** The key of a reason's text in texts.ts. */
export type ReasonCode = keyof typeof reasonsEn

/** One sentence in the answer of the command `why`, before it is put into words. */
export interface Reason {
  code: ReasonCode
  /** The values for the placeholders of the text. */
  values: Record<string, string | number>
  /** Proxmox's own message. */
  raw?: string
}

export const reason = (code: ReasonCode, values: Reason['values'] = {}): Reason => ({ code, values })
