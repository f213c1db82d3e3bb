/** The schema for `apt/versions`, in which Proxmox names the installed version of a package `OldVersion`. */
import { z } from 'zod'
import { Text } from './parse.ts'

export interface InstalledPackage {
  name: string
  version: string
  /** `Installed`, or how far dpkg has come: `UnPacked`, `HalfConfigured`, `HalfInstalled`. */
  state: string
}

export const InstalledPackagesReply: z.ZodType<InstalledPackage[]> = z
  .array(z.object({ Package: z.string(), OldVersion: Text.default(''), CurrentState: Text.default('unknown') }))
  .transform((rows) =>
    rows
      .filter((row) => !['NotInstalled', 'ConfigFiles'].includes(row.CurrentState))
      .map((row) => ({ name: row.Package, version: row.OldVersion, state: row.CurrentState })),
  )
