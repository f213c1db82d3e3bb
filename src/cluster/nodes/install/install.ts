/** The types of an unattended installation, in which Proxmox's installer fetches its settings from Quorum. */
import type { Identity } from '../../../core/roles.ts'

/** Settings that may be missing in quorum.yaml; they are then given when the window is opened. */
export interface InstallSettings {
  fqdn: string
  /** One of `keyboards`. */
  keyboard: string
  /** A country code of two letters. */
  country: string
  timezone: string
  mailto: string
  /** Default: DHCP. Needs `gateway` and `dns`. */
  cidr?: string | undefined
  gateway?: string | undefined
  dns?: string | undefined
}

/** A host with installation settings in quorum.yaml, without its password hash. */
export interface Installable {
  name: string
  /** DMI serial number. */
  serial: string
  /** Lower case, with colons. */
  mac: string
  /** The disk to erase, by its serial number or WWN. */
  disk: { serial: string } | { wwn: string }
  filesystem: string
  settings: { [K in keyof InstallSettings]?: InstallSettings[K] | undefined }
}

/** The time in which a host's installer may fetch its answer file. */
export interface Window {
  /** Milliseconds since the epoch. */
  until: number
  by: Identity
  /** The channel for messages about the installation. */
  target: string
  language: 'en' | 'es'
  settings: InstallSettings
}

/** Unattended installation, as commands use it. */
export interface Installs {
  /** Undefined when `http.install` is not configured. */
  readonly url: string | undefined
  list(): Installable[]
  /**
   * Opens a window for one host, or restarts the one that is open.
   * @param once the id of the request. The same request again changes nothing, so that a file is not sent twice.
   */
  open(name: string, window: Window, once: string): Promise<void>
  close(name: string): Promise<void>
}
