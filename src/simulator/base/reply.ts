/** What the handler of an endpoint answers. */

/** What is sent as JSON. Proxmox's booleans are 0 and 1, those of the guest agent are not. Keys with undefined are left out. */
export type Json = null | string | number | boolean | Json[] | { [key: string]: Json | undefined }

/** An answer with more than `data`, or one that is not JSON. */
export class Reply {
  readonly data: Json
  /** Further keys of the answer: `total` of paged lists, `changes` of the network list. */
  readonly extra: Record<string, Json>
  /** A text file instead of JSON (task log with download=1). */
  readonly text: string | undefined

  constructor(data: Json, extra: Record<string, Json> = {}, text?: string) {
    this.data = data
    this.extra = extra
    this.text = text
  }
}
