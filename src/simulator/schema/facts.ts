/** The API schema of Proxmox. */
export type ParamType = 'string' | 'integer' | 'number' | 'boolean' | 'array' | 'object'

/** A parameter, or a key of a property string such as `net0`. Lengths are in characters, patterns match the whole value. */
export interface ParamFacts {
  /** Without a type, every value is accepted. */
  readonly type?: ParamType
  readonly optional?: boolean
  readonly enum?: readonly string[]
  /** A named format (`pve-vmid`, `pve-node-list`), or the keys of a property string. */
  readonly format?: string | Keys
  readonly pattern?: RegExp
  readonly minimum?: number
  readonly maximum?: number
  readonly minLength?: number
  readonly maxLength?: number
  /** Only for information: `verifyParams` does not add it. */
  readonly default?: string | number
  /** Another parameter that must be given with this one. */
  readonly requires?: string
  /** What each item of an array must be. */
  readonly items?: ParamFacts
  /** Of an indexed parameter such as `scsi[n]`: the highest n. */
  readonly lastIndex?: number
  /** The facts depend on the value of this other parameter; `variants` has them by that value. */
  readonly typeProperty?: string
  readonly variants?: Readonly<Record<string, ParamFacts>>
  /** Whether a value without a key in a property string belongs to this key. */
  readonly defaultKey?: boolean
  /** The key of a property string for which this one is another name. */
  readonly alias?: string
  /** The key of a property string that gets this key's name as its value. */
  readonly keyAlias?: string
}

export type Keys = Readonly<Record<string, ParamFacts>>

/** `check` is in prefix notation: `["perm", "/vms/{vmid}", ["VM.Audit"]]`. `user`: everybody with (`all`) or without (`world`) a login. */
export interface Permissions {
  readonly check?: readonly unknown[]
  readonly user?: 'all' | 'world'
}

/** One path and method of the API. */
export interface EndpointFacts {
  /** By name, with those of the path. Indexed ones are `scsi[n]`. */
  readonly params: Keys
  /** Whether unknown parameters are allowed. */
  readonly additionalProperties: boolean
  /** Without permissions, only root@pam with a ticket may make the call. */
  readonly permissions?: Permissions
  /** Whether an API token may make the call at all. */
  readonly allowToken: boolean
  /** Runs as root in pvedaemon; others run in pveproxy. */
  readonly protected: boolean
  /** The parameter with the name of the node that handles the call. */
  readonly proxyTo?: string
}

/** A segment of paths: the next segments, and the template if an endpoint ends here. */
export interface PathNode {
  readonly literals: Map<string, PathNode>
  /** `rest`: the value is the whole rest of the path. */
  param?: { readonly name: string; readonly node: PathNode; readonly rest: boolean }
  template?: string
}

/** The API of one Proxmox VE release. */
export interface PveSchema {
  readonly version: string
  /** By template (`/nodes/{node}/qemu`) and method. */
  readonly endpoints: Readonly<Record<string, Readonly<Record<string, EndpointFacts>>>>
  readonly root: PathNode
}
