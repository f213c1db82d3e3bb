/** The notification settings of Proxmox: a target says where to send, and a matcher which notifications go to it. */

export interface WebhookTarget {
  name: string
  url: string
  method: 'post' | 'put' | 'get'
  comment?: string | undefined
  disable: boolean
  /** Decoded. Values may contain `{{ secrets.NAME }}`. */
  headers: Record<string, string>
  body: string
  secrets: Record<string, string>
}

export interface Matcher {
  name: string
  comment?: string | undefined
  disable: boolean
  mode: 'all' | 'any'
  invert: boolean
  severities: string[]
  /** `exact:type=fencing,replication`, `regex:hostname=^pve`. */
  fields: string[]
  targets: string[]
}

export interface Notifications {
  webhooks: Map<string, WebhookTarget>
  matchers: Map<string, Matcher>
}
