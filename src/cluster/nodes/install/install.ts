/** Types for unattended installations, in which Proxmox's installer fetches its settings (answer file) from Quorum. */
import type { Identity } from '../../../core/roles.ts'

/** Settings that can either be in quorum.yaml or be provided when the installation `Window` is opened. */
export interface InstallSettings {
  fqdn: string
  /** One of `keyboards`. */
  keyboard: string
  /** A two-letter country code. */
  country: string
  timezone: string
  mailto: string
  /** A static address, which also requires `gateway` and `dns`. If omitted, the host uses DHCP. */
  cidr?: string | undefined
  gateway?: string | undefined
  dns?: string | undefined
}

/** A host that has installation settings in quorum.yaml. The password hash is left out. */
export interface Installable {
  name: string
  /** The host's DMI serial number. */
  serial: string
  /** The MAC address, in lowercase and with colons. */
  mac: string
  /** The disk to erase, by its serial number or WWN. */
  disk: { serial: string } | { wwn: string }
  filesystem: string
  settings: { [K in keyof InstallSettings]?: InstallSettings[K] | undefined }
}

/** The period during which a host's installer may fetch its answer file. */
export interface Window {
  /** When the window closes, in milliseconds since the epoch. */
  until: number
  by: Identity
  /** The channel for messages about the installation. */
  target: string
  language: 'en' | 'es'
  settings: InstallSettings
}

/** The service through which commands manage unattended installations. */
export interface Installs {
  /** The base URL for installers. Undefined if `http.install` isn't configured or gives no usable address. */
  readonly url: string | undefined
  list(): Installable[]
  /**
   * Opens a window for one host, replacing any that is already open.
   * @param once A request ID. Repeating a call with the same ID has no effect, so the file isn't served twice.
   */
  open(name: string, window: Window, once: string): Promise<void>
  close(name: string): Promise<void>
}
