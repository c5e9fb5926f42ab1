#ifndef CPROCESS_SHIM_H
#define CPROCESS_SHIM_H

#include <string.h>
#include <sys/socket.h>

#ifdef __linux__
#include <signal.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#endif

/// Orphaned descendants become children of this process instead of init's. Swift cannot call `prctl` itself, because it is variadic.
static inline void cprocess_adopt_orphans(void) {
#ifdef __linux__
    prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
#endif
}

/// Has the kernel kill this process when its parent ends. It stays so when the process becomes another program, unless that
/// changes its user.
static inline void cprocess_die_with_parent(void) {
#ifdef __linux__
    prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
#endif
}

/// Sends a descriptor with one byte over a Unix socket, and returns whether that worked. Swift cannot use the `CMSG` macros.
static inline _Bool cprocess_send_descriptor(int socket, int descriptor) {
    char byte = 0;
    struct iovec data = {&byte, 1};
    union {
        char bytes[CMSG_SPACE(sizeof descriptor)];
        struct cmsghdr header;
    } control = {{0}};
    control.header.cmsg_len = CMSG_LEN(sizeof descriptor);
    control.header.cmsg_level = SOL_SOCKET;
    control.header.cmsg_type = SCM_RIGHTS;
    memcpy(control.bytes + CMSG_LEN(0), &descriptor, sizeof descriptor);
    struct msghdr message = {.msg_iov = &data, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
    return sendmsg(socket, &message, MSG_DONTWAIT) == 1;
}

#endif
