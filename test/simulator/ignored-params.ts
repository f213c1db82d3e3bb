/** Warns when a test sends the simulator a parameter that it accepts but doesn't implement. */

/** The parameters that the simulator may ignore, by call. */
const harmless: Record<string, string[]> = {
  // Simulated disks report their health at no cost.
  'GET /nodes/{node}/disks/list': ['skipsmart'],
  // Simulated nodes have no devices of the classes that Proxmox hides by default.
  'GET /nodes/{node}/hardware/pci': ['pci-class-blacklist'],
  // The server checks the ticket when it upgrades the connection.
  'GET /nodes/{node}/qemu/{vmid}/vncwebsocket': ['vncticket'],
  // The simulator only ignores this for a container under HA, because HA always forces a shutdown that times out.
  'POST /nodes/{node}/lxc/{vmid}/status/shutdown': ['forceStop'],
  // It only matters for a running VM, for which it is read.
  'POST /nodes/{node}/qemu/{vmid}/migrate': ['online'],
  // A simulated download has no content to hash.
  'POST /nodes/{node}/storage/{storage}/download-url': ['checksum-algorithm'],
  // These are only unread while the log is empty.
  'GET /nodes/{node}/tasks/{upid}/log': ['start', 'limit'],
  // It only changes the answer for a user with a second factor.
  'POST /access/ticket': ['new-format'],
}

const reported = new Set<string>()

/** Prints each warning once. It bypasses `console`, whose output Vitest hides for tests that pass. */
export function warnOfIgnoredParam(call: string, name: string): void {
  const warning = `The simulator ignores "${name}" of ${call}.`
  if (harmless[call]?.includes(name) || reported.has(warning)) return

  reported.add(warning)
  process.stderr.write(
    `${warning} Implement it in src/simulator/endpoints/, or list it in test/simulator/ignored-params.ts.\n`,
  )
}
