/** Values that the Proxmox client must reject as part of an API path, such as `..` or anything containing a slash. */
export const unfit = ['', '.', '..', '%2e%2e', '%2E', 'a/b', '../../access', 'a%2fb', 'a\nb', 'a\0', '%00', '\ud800']
