/**
 * The simulator's model of Proxmox's notification settings. A target says where to send notifications, and a matcher
 * selects which notifications go to which targets.
 */

export interface WebhookTarget {
  name: string
  url: string
  method: 'post' | 'put' | 'get'
  comment?: string | undefined
  disable: boolean
  /** The headers in decoded form. Values may contain placeholders such as `{{ secrets.NAME }}`. */
  headers: Record<string, string>
  body: string
  secrets: Record<string, string>
}

export interface Matcher {
  name: string
  comment?: string | undefined
  disable: boolean
  /** Whether a notification has to meet all of the conditions or just one. */
  mode: 'all' | 'any'
  invert: boolean
  severities: string[]
  /** Conditions on a notification's fields, such as `exact:type=fencing,replication` or `regex:hostname=^pve`. */
  fields: string[]
  targets: string[]
}

export interface Notifications {
  webhooks: Map<string, WebhookTarget>
  matchers: Map<string, Matcher>
}
