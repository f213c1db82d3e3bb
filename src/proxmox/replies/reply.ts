import type { Call } from '../errors/errors.ts'

/** A successful answer. `data` must still be parsed with a schema of replies/. */
export interface ApiReply extends Call {
  endpoint: string
  data: unknown
  /** Beside `data` in lists that come in pages. */
  total: unknown
  /** Beside `data` in the list of interfaces, while changes wait. */
  changes?: unknown
}

/** Far more than in any refusal or log line of Proxmox. Patterns would take seconds to search what a hostile node sends. */
const maxCharacters = 4_000

export const limitLength = (text: string): string => text.slice(0, maxCharacters)
