/** The type of a successful Proxmox response before it is parsed, and a length limit for text from Proxmox. */
import type { Call } from '../errors/errors.ts'

/** A successful response. `data` still has to be parsed with one of the schemas in this directory. */
export interface ApiReply extends Call {
  endpoint: string
  data: unknown
  /** The total number of rows, which paginated lists send next to `data`. */
  total: unknown
  /** The pending network changes, which the list of interfaces sends next to `data`. */
  changes?: unknown
}

/**
 * Far longer than any real Proxmox error or log line. Without a limit, our regular expressions could spend seconds on
 * text from a hostile node.
 */
const maxCharacters = 4_000

export const limitLength = (text: string): string => text.slice(0, maxCharacters)
