interface NamingOptions {
  readonly component?: string | readonly string[] | undefined
  readonly replica?: string | undefined
}

/** Lets every command take the name of a compose service, such as `Web_App`, for its component `web-app`. */
export async function componentNamesIn({ component, replica }: NamingOptions): Promise<NamingOptions> {
  // No component, pod or workload has these characters. Other names stay, because that of a pod may be long or have dots.
  const isOfCompose = (name = '') => /[A-Z_]/.test(name)
  if (![component, replica].flat().some(isOfCompose)) return {}
  const { nameFrom } = await import('@windlass/stack/name')
  const convert = (name: string) => (isOfCompose(name) ? nameFrom(name) : name)
  return {
    component: typeof component === 'string' ? convert(component) : component?.map(convert),
    replica: replica && convert(replica),
  }
}
