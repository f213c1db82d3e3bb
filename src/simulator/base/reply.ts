/** The types that the simulator's endpoint handlers return. */

/**
 * A value that is sent as JSON. Keys with `undefined` values are omitted. Proxmox represents booleans as 0 and 1, but
 * the guest agent uses real ones.
 */
export type Json = null | string | number | boolean | Json[] | { [key: string]: Json | undefined }

/** A response that has other top-level keys besides `data`, or that isn't JSON. */
export class Reply {
  readonly data: Json
  /** Additional top-level keys, such as `total` for paged lists or `changes` for the network list. */
  readonly extra: Record<string, Json>
  /** A text file to send instead of JSON, as for a task log with `download=1`. */
  readonly text: string | undefined

  constructor(data: Json, extra: Record<string, Json> = {}, text?: string) {
    this.data = data
    this.extra = extra
    this.text = text
  }
}
