/** The schema for a node's installed packages (`apt/versions`). Proxmox calls the installed version `OldVersion`. */
import { z } from 'zod'
import { Text } from './parse.ts'

export interface InstalledPackage {
  name: string
  version: string
  /** `Installed`, or how far dpkg got: `UnPacked`, `HalfConfigured` or `HalfInstalled`. */
  state: string
}

export const InstalledPackagesReply: z.ZodType<InstalledPackage[]> = z
  .array(z.object({ Package: z.string(), OldVersion: Text.default(''), CurrentState: Text.default('unknown') }))
  .transform((rows) =>
    rows
      // `ConfigFiles` means that the package was removed and only its configuration remains.
      .filter((row) => !['NotInstalled', 'ConfigFiles'].includes(row.CurrentState))
      .map((row) => ({ name: row.Package, version: row.OldVersion, state: row.CurrentState })),
  )
