/**
 * Types that describe Proxmox's API schema: its endpoints, their parameters and their permissions. `load.ts` builds
 * these objects from JSON files, and the simulator validates requests against them. "Facts" means what the schema
 * declares about an endpoint or a parameter.
 */
export type ParamType = 'string' | 'integer' | 'number' | 'boolean' | 'array' | 'object'

/**
 * The schema of a parameter, or of one key in a property string such as `virtio,bridge=vmbr0`. Lengths are in
 * characters, and patterns must match the whole value.
 */
export interface ParamFacts {
  /** If omitted, any type is accepted. */
  readonly type?: ParamType
  readonly optional?: boolean
  readonly enum?: readonly string[]
  /** Either a named format such as `pve-vmid` or `pve-node-list`, or the keys of a property string. */
  readonly format?: string | Keys
  readonly pattern?: RegExp
  readonly minimum?: number
  readonly maximum?: number
  readonly minLength?: number
  readonly maxLength?: number
  /** For information only. `verifyParams` doesn't fill in defaults. */
  readonly default?: string | number
  /** Another parameter that must be given together with this one. */
  readonly requires?: string
  /** The schema of each item of an array. */
  readonly items?: ParamFacts
  /** For an indexed parameter such as `scsi[n]`: the highest allowed `n`. */
  readonly lastIndex?: number
  /** Another parameter, whose value selects which of the `variants` applies. */
  readonly typeProperty?: string
  readonly variants?: Readonly<Record<string, ParamFacts>>
  /** Whether this key receives the value in a property string that has no `key=` in front of it. */
  readonly defaultKey?: boolean
  /** The key that this one is an alias for. For example, `virtio=MAC` sets `macaddr`. */
  readonly alias?: string
  /** A key that receives this key's name as its value. For example, `virtio=MAC` sets `model` to `virtio`. */
  readonly keyAlias?: string
}

export type Keys = Readonly<Record<string, ParamFacts>>

/** Who may call an endpoint. */
export interface Permissions {
  /** The permission check in prefix notation, such as `["perm", "/vms/{vmid}", ["VM.Audit"]]`. */
  readonly check?: readonly unknown[]
  /** `all` allows every authenticated caller, and `world` allows everyone, even without a login. */
  readonly user?: 'all' | 'world'
}

/** The schema of one endpoint, which is a combination of path and method. */
export interface EndpointFacts {
  /** The parameters by name, including path parameters. Indexed ones have names like `scsi[n]`. */
  readonly params: Keys
  /** Whether unknown parameters are allowed. */
  readonly additionalProperties: boolean
  /** If omitted, only `root@pam` may make the call, and only with a login ticket. */
  readonly permissions?: Permissions
  /** Whether the call may be made with an API token at all. */
  readonly allowToken: boolean
  /** Whether the call runs as root in pvedaemon. Other calls run in the web server, pveproxy. */
  readonly protected: boolean
  /** The parameter that names the node to which the call is forwarded. */
  readonly proxyTo?: string
}

/**
 * A node in the tree of path segments. It has the possible next segments, and a `template` if an endpoint ends here.
 */
export interface PathNode {
  readonly literals: Map<string, PathNode>
  /** The branch for a path parameter such as `{vmid}`. With `rest`, its value is the entire remaining path. */
  param?: { readonly name: string; readonly node: PathNode; readonly rest: boolean }
  template?: string
}

/** The API of one Proxmox VE release. */
export interface PveSchema {
  readonly version: string
  /** The endpoints by path template, such as `/nodes/{node}/qemu`, and then by method. */
  readonly endpoints: Readonly<Record<string, Readonly<Record<string, EndpointFacts>>>>
  readonly root: PathNode
}
