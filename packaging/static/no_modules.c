// Keeps the static executable from loading the host's glibc modules, which would bring a second C library, of any version,
// into the process. scripts/link-static links this file.

#include <nss.h>
#include <stdlib.h>

#if !__GLIBC_PREREQ(2, 34)
#error "Before version 2.34, glibc needs modules even for /etc/hosts and DNS."
#endif

// Overrides nsswitch.conf, which may leave DNS to a module such as systemd's `resolve`.
__attribute__((constructor)) static void use_built_in_sources(void) {
    __nss_configure_lookup("hosts", "files dns");
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
}

// glibc loads NSS, gconv and IDN modules through this function, and treats NULL as a module that is not installed.
void *__wrap___libc_dlopen_mode(const char *name, int mode) {
    (void)name;
    (void)mode;
    return NULL;
}
