/** Something that prevents the start of a guest on another node. */
export interface StartBlocker {
  code: 'ha-template' | 'ha-local-disk' | 'ha-cdrom' | 'ha-storage' | 'ha-host-file' | 'ha-passthrough'
  /** `nodes`: those on which it cannot start, separated by commas; empty: all others. */
  values: { key: string; storage: string; nodes: string }
}

/** What prevents the start on this node. */
export const findBlocker = (blockers: readonly StartBlocker[], node: string): StartBlocker | undefined =>
  blockers.find(({ values: { nodes } }) => nodes === '' || nodes.split(', ').includes(node))

interface Drive {
  key: string
  volid?: string
  storage?: string
  cdrom: boolean
}

/** Devices of the node itself, unless they are mapped, which can exist on several nodes. */
export const passthrough = /^(?:hostpci|usb|serial|parallel|dev)\d+$/

/**
 * What would prevent HA from starting the guest on other nodes.
 * @param lacking drives on a local storage, or on one that some nodes do not have
 */
export function startBlockers(guest: {
  template: boolean
  config: Readonly<Record<string, string>>
  drives: readonly Drive[]
  lacking: readonly { key: string; storage: string; cdrom: boolean; local: boolean; lacking: readonly string[] }[]
}): StartBlocker[] {
  const { template, config, drives, lacking } = guest
  const found = (code: StartBlocker['code'], key = '', storage = '', nodes = ''): StartBlocker => ({
    code,
    values: { key, storage, nodes },
  })
  const hostFiles = drives.filter(({ volid, storage }) => volid !== undefined && storage === undefined)
  const devices = Object.entries(config).filter(
    ([key, value]) => passthrough.test(key) && !/\bmapping=|^spice\b|^socket$/.test(value),
  )
  return [
    ...(template ? [found('ha-template')] : []),
    ...lacking.map(({ key, storage, cdrom, local, lacking: nodes }) =>
      found(cdrom ? 'ha-cdrom' : local ? 'ha-local-disk' : 'ha-storage', key, storage, nodes.join(', ')),
    ),
    ...hostFiles.map(({ key, cdrom, volid }) => found(cdrom ? 'ha-cdrom' : 'ha-host-file', key, volid ?? '')),
    ...devices.map(([key]) => found('ha-passthrough', key)),
  ]
}
