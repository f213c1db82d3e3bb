/** Arguments that no path may have. */
export const unfit = ['', '.', '..', '%2e%2e', '%2E', 'a/b', '../../access', 'a%2fb', 'a\nb', 'a\0', '%00', '\ud800']
