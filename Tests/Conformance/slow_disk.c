// For LD_PRELOAD: each fsync takes as many milliseconds as the file $FSYNC_DELAY_FILE says. A change counts at once.
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int delay(void) {
    int milliseconds = 0;
    FILE *file = fopen(getenv("FSYNC_DELAY_FILE"), "r");
    if (!file) return 0;
    if (fscanf(file, "%d", &milliseconds) != 1) milliseconds = 0;
    fclose(file);
    return milliseconds;
}

int fsync(int file) {
    for (int waited = 0; waited < delay(); waited += 50) usleep(50000);
    return syscall(SYS_fsync, file);
}

int fdatasync(int file) { return fsync(file); }
