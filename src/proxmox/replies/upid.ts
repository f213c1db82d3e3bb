/**
 * Parses a UPID, the ID that Proxmox returns when it starts a background task. For example,
 * `UPID:pve1:0000107B:0001A2B3:6B2E238D:qmstart:100:quorum@pve!bot:` is the task that starts VM 100 on pve1, created
 * with the token `bot` of the user `quorum@pve`.
 */

export interface ParsedUpid {
  /** The node that runs the task, which may differ from the node that received the request. */
  node: string
  pid: number
  /** When the process started, in clock ticks since the node's boot. */
  pstart: number
  /** When the task started, in seconds since the epoch on the node's clock. */
  starttime: number
  type: string
  /** What the task acts on, usually a VMID. May be empty. */
  id: string
  /** `user@realm`, without the token's name. */
  user: string
  tokenid?: string
}

const upidPattern =
  /^UPID:([A-Za-z0-9.-]+):([\dA-F]{8}):([\dA-F]{8,9}):([\dA-F]{8}):([^:\s]+):([^:\s]*):([^:\s!]+)(?:!([^:\s]+))?:$/i

export const isUpid = (text: string): boolean => upidPattern.test(text)

/** Parses `UPID:node:pid:pstart:starttime:type:id:user[!token]:` (numbers in hex), or throws a `TypeError`. */
export function parseUpid(upid: string): ParsedUpid {
  const parts = upidPattern.exec(upid)
  if (!parts) throw new TypeError(`not a UPID: ${JSON.stringify(upid.slice(0, 200))}`)

  const [, node = '', pid = '', pstart = '', starttime = '', type = '', id = '', user = '', tokenid] = parts
  const parsed: ParsedUpid = {
    node,
    pid: Number.parseInt(pid, 16),
    pstart: Number.parseInt(pstart, 16),
    starttime: Number.parseInt(starttime, 16),
    type,
    id,
    user,
  }
  if (tokenid !== undefined) parsed.tokenid = tokenid
  return parsed
}
